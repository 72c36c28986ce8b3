package dev.etcdj.junit.faults;

import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.testkit.FaultyLink;
import dev.etcdj.testkit.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;

/// Three embedded voters and a learner, which many seeds use at once. One follower can be cut off
/// from its peers while its clients still reach it.
public final class SharedCluster implements AutoCloseable {
  public static final int VOTERS = 3;

  private final List<Integer> peerPorts = new ArrayList<>();
  private final List<FaultyLink> peerLinks = new ArrayList<>();
  private final List<EtcdServer> members = new ArrayList<>();
  private final int healthy;
  private final Client admin;
  private final RecordedHistory history;
  private long compactedRevision;

  SharedCluster() throws Exception {
    for (int i = 0; i <= VOTERS; i++) {
      peerPorts.add(FreePorts.next());
      // Heartbeats must not queue behind the virtual threads of all seeds.
      peerLinks.add(
          new FaultyLink(peerPorts.getLast(), task -> Thread.ofPlatform().daemon().start(task))
              .closingByReset());
    }
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (Future<EtcdServer> member :
          Stream.of(0, 1, 2).map(i -> threads.submit(() -> start(i))).toList()) {
        members.add(member.get());
      }
    }
    healthy = Stream.of(0, 1, 2).filter(i -> members.get(i).isLeader()).findAny().orElse(0);
    admin = Client.open(ClientConfig.to(healthyEndpoint()).withCallTimeout(null));
    admin.cluster().add(List.of(peerLinks.getLast().url()), true).get();
    for (EtcdServer voter : members) {
      try (Client client = Client.open(voter.endpoint())) {
        client.cluster().members(false).get(); // Each voter must know the learner when it asks.
      }
    }
    members.add(start(VOTERS));
    history = new RecordedHistory(clientPorts().get(healthy));
  }

  private EtcdServer start(int member) throws Exception {
    SequencedMap<String, List<URI>> peers = new LinkedHashMap<>();
    for (int i = 0; i < Math.max(VOTERS, member + 1); i++) {
      peers.put("m" + i, List.of(URI.create(peerLinks.get(i).url())));
    }
    String name = "m" + member;
    URI listen = URI.create("http://127.0.0.1:" + peerPorts.get(member));
    String state = member < VOTERS ? "new" : "existing";
    return EtcdServer.builder()
        .settings(
            all ->
                all.identity(identity -> identity.name(name).advertisePeerUrls(peers.get(name)))
                    .peers(port -> port.urls(List.of(listen)))
                    .cluster(
                        cluster -> cluster.initialMembers(peers).state(state).strictChanges(false)))
        .start();
  }

  /// Returns the voters' ports, and then the learner's.
  public List<Integer> clientPorts() {
    return members.stream().map(member -> member.clientAddresses().getFirst().getPort()).toList();
  }

  /// Returns a voter that is never cut off.
  public String healthyEndpoint() {
    return members.get(healthy).endpoint();
  }

  public RecordedHistory history() {
    return history;
  }

  void cutOffAFollower() {
    int follower =
        Stream.of(0, 1, 2)
            .filter(i -> i != healthy && !members.get(i).isLeader())
            .findAny()
            .orElseThrow();
    String id = Long.toHexString(members.get(follower).memberId());
    peerLinks.forEach(link -> link.refuse(direction -> direction.firstBytes().contains(id)));
    peerLinks.get(follower).refuse(_ -> true);
  }

  /// Compacts all that the history has recorded, without waiting for the response.
  void compact() {
    long revision = history.revision();
    if (revision > compactedRevision) {
      compactedRevision = revision;
      admin.kv().compact(revision, false);
    }
  }

  @Override
  public void close() throws IOException {
    admin.close();
    history.close();
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      members.forEach(member -> threads.execute(member::close));
    }
    peerLinks.forEach(FaultyLink::close);
  }
}
