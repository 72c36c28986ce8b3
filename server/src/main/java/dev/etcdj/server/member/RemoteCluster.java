package dev.etcdj.server.member;

import com.google.gson.JsonParser;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.MemberLog;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.RunningCluster;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.membership.Member;
import dev.etcdj.server.membership.MemberIds;
import dev.etcdj.server.membership.MemberJson;
import dev.etcdj.server.peer.PeerClient;
import dev.etcdj.server.peer.PeerIdentity;
import dev.etcdj.server.version.ReleaseNumber;
import dev.etcdj.server.version.Version;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// What a running cluster says of itself to a member that has no data yet. Blocks; used before any
/// thread of the member runs.
record RemoteCluster(PeerClient client) implements MemberStorage.Joining {
  private static final long JOIN_NANOS = 10_000_000_000L;
  private static final long PROBE_NANOS = 1_000_000_000L;
  private static final int MAX_ANSWER_BYTES = 1 << 20;

  private record Answer(long clusterId, List<Member> members) {}

  /// Ids of the listed members as the cluster knows them (CLUS-14). One that has run before must
  /// not join without its data either: until a leader reaches it, it could vote against its
  /// promises.
  @Override
  public InitialCluster join(ServerConfig config) throws StartException {
    InitialCluster listed = InitialCluster.of(config);
    Answer answer = firstAnswer(others(listed), JOIN_NANOS);
    if (answer == null) {
      throw new StartException(
          "cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs");
    }
    if (answer.members().size() != listed.members().size()) {
      throw mismatch("member count is unequal", answer.members(), listed.members());
    }
    List<Member> known = new ArrayList<>();
    long self = 0;
    for (Member remote : answer.members()) {
      Member member = sameUrls(remote, listed.members());
      if (member == null) {
        throw mismatch(
            "no match found for existing member " + MemberIds.hex(remote.id()),
            answer.members(),
            listed.members());
      }
      if (member.id() == listed.self()) {
        requireNeverStarted(remote);
      }
      known.add(
          new Member(remote.id(), member.name(), remote.peerUrls(), List.of(), remote.learner()));
      self = member.id() == listed.self() ? remote.id() : self;
    }
    requireCompatible(known, self);
    MemberStorage.requireFewLearners(known, config);
    known.sort(Comparator.comparing(Member::id, Long::compareUnsigned));
    return new InitialCluster(self, answer.clusterId(), List.copyOf(known));
  }

  @Override
  public RunningCluster running() {
    return new StoreRequests(client);
  }

  /// A member that the others already know as started must not begin anew: its data is gone, and
  /// with it promises it made (CLUS-12). No answer means that the others begin too.
  @Override
  public void requireNew(InitialCluster cluster) throws StartException {
    Answer answer = firstAnswer(others(cluster), PROBE_NANOS);
    if (answer == null) {
      return;
    }
    for (Member member : answer.members()) {
      if (member.id() == cluster.self()) {
        requireNeverStarted(member);
      }
    }
  }

  /// A member tells the others its client URLs when it first starts.
  private static void requireNeverStarted(Member member) throws StartException {
    if (!member.clientUrls().isEmpty()) {
      throw new StartException(
          "member %s has already been bootstrapped, but its data directory is empty: %s"
              .formatted(MemberIds.hex(member.id()), MemberLog.REPAIR_MEMBER));
    }
  }

  /// Says what both sides have, because the one that is wrong is an operator's flag.
  private static StartException mismatch(String what, List<Member> remotes, List<Member> listed) {
    return new StartException(
        "error validating peerURLs: %s: the cluster has %s, --initial-cluster has %s"
            .formatted(what, urls(remotes), urls(listed)));
  }

  private static String urls(List<Member> members) {
    return members.stream()
        .flatMap(member -> member.peerUrls().stream())
        .sorted()
        .collect(Collectors.joining(","));
  }

  private static @Nullable Member sameUrls(Member remote, List<Member> listed) {
    for (Member member : listed) {
      if (Set.copyOf(remote.peerUrls()).equals(Set.copyOf(member.peerUrls()))) {
        return member;
      }
    }
    // One side may name the host, the other its address.
    Set<String> addresses = Urls.resolved(remote.peerUrls());
    for (Member member : listed) {
      if (addresses.equals(Urls.resolved(member.peerUrls()))) {
        return member;
      }
    }
    return null;
  }

  /// CLUS-15: a member that is older than the cluster would not know what to do with its log.
  private void requireCompatible(List<Member> members, long self) throws StartException {
    ReleaseNumber own = ReleaseNumber.parse(Version.ETCD);
    boolean known = false;
    for (Member member : members) {
      ReleaseNumber version = member.id() == self ? null : clusterVersion(member);
      if (version != null && own != null && version.compareTo(own) > 0) {
        throw new StartException(
            "incompatible with current running cluster: its version is %s, this member's is %s"
                .formatted(version, own));
      }
      known |= version != null;
    }
    if (!known) {
      throw new StartException(
          "incompatible with current running cluster: no member tells its version");
    }
  }

  /// Null when it is not decided or not told.
  private @Nullable ReleaseNumber clusterVersion(Member member) {
    for (String url : member.peerUrls()) {
      try {
        byte[] json = get(URI.create(url), "/version", JOIN_NANOS).body();
        return ReleaseNumber.parse(
            JsonParser.parseString(new String(json, StandardCharsets.UTF_8))
                .getAsJsonObject()
                .get("etcdcluster")
                .getAsString());
      } catch (RuntimeException e) {
        // The next URL may work.
        continue;
      }
    }
    return null;
  }

  private static List<URI> others(InitialCluster listed) {
    return listed.members().stream()
        .filter(member -> member.id() != listed.self())
        .flatMap(member -> member.peerUrls().stream().map(URI::create))
        .sorted()
        .toList();
  }

  private @Nullable Answer firstAnswer(List<URI> urls, long timeoutNanos) {
    for (URI url : urls) {
      try {
        PeerClient.Response response = get(url, "/members", timeoutNanos);
        String clusterId = response.headers().get(PeerIdentity.CLUSTER_ID);
        if (response.status() == 200 && clusterId != null) {
          return new Answer(
              Long.parseUnsignedLong(clusterId, 16), MemberJson.decodeList(response.body()));
        }
      } catch (CompletionException | IllegalArgumentException e) {
        // This one does not answer, or not as a peer does; the next may.
      }
    }
    return null;
  }

  private PeerClient.Response get(URI url, String path, long timeoutNanos) {
    return client.call(url, "GET", path, new byte[0], "", timeoutNanos, MAX_ANSWER_BYTES).join();
  }
}
