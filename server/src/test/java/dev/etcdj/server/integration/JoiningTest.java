package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.ClusterGrpc.ClusterBlockingStub;
import dev.etcdj.proto.etcdserverpb.Member;
import dev.etcdj.proto.etcdserverpb.MemberAddRequest;
import dev.etcdj.proto.etcdserverpb.MemberListRequest;
import dev.etcdj.server.config.ClusterConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.server.embed.EtcdServerBuilder;
import dev.etcdj.testkit.FreePorts;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.net.URI;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Guarantee: a new member does not join a cluster that does not expect it, and its operator is
/// told which side has what. Method: a real member, asked over its peer port. Source: CLUS-14,
/// CLUS-17.
class JoiningTest {
  private static String refusal(TestMember cluster, List<Member> listed) {
    return String.valueOf(
        assertThrows(StartException.class, () -> cluster.join("new", listed)).getMessage());
  }

  /// CLUS-23: it would refuse what the others apply.
  @Test
  void moreLearnersThanItAllowsKeepAMemberFromStarting() throws Exception {
    var learner =
        new dev.etcdj.core.membership.Member(7, "", List.of("http://l:1"), List.of(), true);
    MemberStorage.requireFewLearners(List.of(learner), ServerConfig.builder().build());
    assertThrows(
        StartException.class,
        () ->
            MemberStorage.requireFewLearners(
                List.of(learner),
                ServerConfig.builder().cluster(cluster -> cluster.maxLearners(0)).build()));
  }

  private static <T> T ask(EtcdServer server, Function<ClusterBlockingStub, T> call) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(server.clientAddresses().getFirst()).usePlaintext().build();
    try {
      return call.apply(ClusterGrpc.newBlockingStub(channel));
    } finally {
      channel.shutdownNow();
    }
  }

  private static String peerUrl(EtcdServer server) {
    return ask(server, cluster -> cluster.memberList(MemberListRequest.getDefaultInstance()))
        .getMembers(0)
        .getPeerURLs(0);
  }

  private static EtcdServerBuilder withTwoLearners() {
    return EtcdServer.builder().settings(all -> all.cluster(own -> own.maxLearners(2)));
  }

  /// A stranger runs at the URL of a learner. Its URL is the lower one, so it is asked first.
  @Test
  void onePeersWrongListDoesNotEndTheStart() throws Exception {
    try (EtcdServer one = withTwoLearners().start();
        EtcdServer other = withTwoLearners().start()) {
      List<EtcdServer> byUrl =
          Stream.of(one, other).sorted(Comparator.comparing(JoiningTest::peerUrl)).toList();
      EtcdServer voter = byUrl.getLast();
      List<URI> own = List.of(URI.create("http://127.0.0.1:" + FreePorts.next()));
      SequencedMap<String, List<URI>> listed = new LinkedHashMap<>();
      listed.put("voter", List.of(URI.create(peerUrl(voter))));
      listed.put("learner", List.of(URI.create(peerUrl(byUrl.getFirst()))));
      listed.put("new", own);
      for (String name : List.of("learner", "new")) {
        String url = Objects.requireNonNull(listed.get(name)).getFirst().toString();
        var add = MemberAddRequest.newBuilder().setIsLearner(true).addPeerURLs(url).build();
        var _ = ask(voter, cluster -> cluster.memberAdd(add));
      }
      EtcdServerBuilder joining =
          EtcdServer.builder()
              .settings(
                  all ->
                      all.identity(identity -> identity.name("new").advertisePeerUrls(own))
                          .peers(peers -> peers.urls(own))
                          .cluster(
                              cluster ->
                                  cluster
                                      .initialMembers(listed)
                                      .state(ClusterConfig.State.EXISTING)
                                      .maxLearners(2)));
      try (EtcdServer joined = joining.start()) {
        assertEquals(voter.clusterId(), joined.clusterId());
      }
    }
  }

  @Test
  void aMemberThatIsNotExpectedDoesNotStart() throws Exception {
    try (TestMember alone = TestMember.alone()) {
      var cluster = ClusterGrpc.newBlockingStub(alone.channel());
      String own =
          cluster.memberList(MemberListRequest.getDefaultInstance()).getMembers(0).getPeerURLs(0);
      String url = "http://127.0.0.1:" + FreePorts.next();
      Member stranger = Member.newBuilder().addPeerURLs(url).build();
      List<Member> listed =
          new ArrayList<>(
              cluster.memberList(MemberListRequest.getDefaultInstance()).getMembersList());
      listed.add(stranger);
      assertEquals(
          "error validating peerURLs: member count is unequal: the cluster has "
              + own
              + ", --initial-cluster has "
              + String.join(",", List.of(own, url).stream().sorted().toList()),
          refusal(alone, listed));
      var added =
          cluster.memberAdd(
              MemberAddRequest.newBuilder()
                  .setIsLearner(true)
                  .addPeerURLs("http://127.0.0.1:" + FreePorts.next())
                  .build());
      String refusal = refusal(alone, listed);
      assertTrue(
          refusal.startsWith(
              "error validating peerURLs: no match found for existing member %x: the cluster has "
                  .formatted(added.getMember().getID())),
          refusal);
      assertEquals(
          "cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs",
          refusal(alone, List.of(stranger)));
    }
  }
}
