package dev.etcdj.server.cluster.join;

import dev.etcdj.core.json.Json;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.server.cluster.version.ReleaseNumber;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Version;
import dev.etcdj.server.config.hosts.Retries;
import dev.etcdj.server.config.hosts.UrlComparison;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.MemberLog;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.RunningCluster;
import dev.etcdj.server.durable.SecondClusterCheck;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.transport.http.Versions;
import dev.etcdj.server.transport.peer.PeerClient;
import dev.etcdj.server.transport.peer.PeerIdentity;
import dev.etcdj.server.transport.peer.PeerServer;
import java.net.URI;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Queries a running cluster for a member that has no data yet. Its methods block, and run before
/// the member's threads start.
public record RemoteCluster(PeerClient client, RefetchPort port) implements MemberStorage.Joining {
  private static final Logger LOG = LoggerFactory.getLogger(RemoteCluster.class);
  private static final long JOIN_NANOS = 10_000_000_000L;
  private static final long PROBE_NANOS = 1_000_000_000L;
  private static final Duration RETRY_LIMIT = Duration.ofSeconds(15);
  private static final Duration RETRY_PAUSE = Duration.ofMillis(500);
  private static final int MAX_ANSWER_BYTES = 1 << 20;

  private static final ReleaseNumber OLDEST =
      Objects.requireNonNull(ReleaseNumber.parse(PeerIdentity.OLDEST_PEER_VERSION));

  /// The version of a new cluster of any release until its leader has reached all members.
  private static final ReleaseNumber PROVISIONAL = new ReleaseNumber(3, 0);

  private record Answer(long clusterId, List<Member> members, int replicas) {}

  /// A member's own version and its cluster version. A version that it omits is null.
  private record PeerVersions(
      long id, @Nullable ReleaseNumber server, @Nullable ReleaseNumber cluster) {}

  @Override
  public InitialCluster listed(ServerConfig config) throws StartException {
    return ClusterDiscovery.find(config);
  }

  /// Fetches the IDs that the cluster has for the listed members (CLUS-14). A member that has run
  /// before must not join without its data, because it could vote twice in a term.
  ///
  /// A peer may not have applied this member's addition yet, so a list that does not fit ends the
  /// start only when all peers have responded or the time is up.
  @Override
  public InitialCluster join(ServerConfig config) throws StartException {
    InitialCluster listed = listed(config);
    List<URI> others = others(listed);
    Retries retries = new Retries(RETRY_LIMIT, RETRY_PAUSE);
    Set<Member> seen = new HashSet<>();
    StartException refusal = null;
    boolean allResponded;
    do {
      allResponded = true;
      for (URI url : others) {
        Answer answer = firstAnswer(List.of(url), JOIN_NANOS, true);
        if (answer == null) {
          allResponded = false;
          continue;
        }
        seen.addAll(answer.members());
        InitialCluster cluster;
        try {
          cluster = match(answer, listed, seen);
          MemberStorage.requireFewLearners(cluster.members(), answer.replicas(), config);
        } catch (StartException misfit) {
          refusal = refusal == null ? misfit : refusal;
          continue;
        }
        requireCompatible(cluster.members(), cluster.self());
        return cluster;
      }
    } while (!allResponded && retries.awaitNext());
    throw refusal != null
        ? refusal
        : new StartException(
            "cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs");
  }

  /// @param seen the records that any peer has sent. One that shows this member as started counts,
  ///     because a peer that says otherwise is behind.
  private static InitialCluster match(Answer answer, InitialCluster listed, Set<Member> seen)
      throws StartException {
    if (answer.members().size() != listed.members().size()) {
      throw mismatch("member count is unequal", answer.members(), listed.members());
    }
    List<Member> known = new ArrayList<>();
    long self = 0;
    UrlComparison comparison = new UrlComparison();
    List<List<String>> listedUrls = listed.members().stream().map(Member::peerUrls).toList();
    for (Member remote : answer.members()) {
      String unresolved = "";
      Member member = null;
      try {
        int at = comparison.indexOf(remote.peerUrls(), listedUrls);
        member = at < 0 ? null : listed.members().get(at);
      } catch (UnknownHostException e) {
        unresolved = " (" + e.getMessage() + ")";
      }
      if (member == null) {
        throw mismatch(
            "no match found for existing member " + MemberIds.hex(remote.id()) + unresolved,
            answer.members(),
            listed.members());
      }
      known.add(
          new Member(remote.id(), member.name(), remote.peerUrls(), List.of(), remote.learner()));
      self = member.id() == listed.self() ? remote.id() : self;
    }
    for (Member member : seen) {
      if (member.id() == self) {
        requireNeverStarted(member);
      }
    }
    known.sort(Comparator.comparing(Member::id, Long::compareUnsigned));
    return new InitialCluster(self, answer.clusterId(), List.copyOf(known));
  }

  @Override
  public RunningCluster running() {
    return new StoreRequests(this);
  }

  /// Refuses to bootstrap a member that the others know as started, because it has lost its votes
  /// and entries (CLUS-12). If no member responds, the whole cluster is new.
  @Override
  public void requireNew(InitialCluster cluster) throws StartException {
    Answer answer = firstAnswer(others(cluster), PROBE_NANOS, false);
    if (answer == null) {
      return;
    }
    for (Member member : answer.members()) {
      if (member.id() == cluster.self()) {
        requireNeverStarted(member);
      }
    }
    if (answer.clusterId() == cluster.clusterId()) {
      requireNotTooOld(versions(answer.members(), cluster.self(), PROBE_NANOS), cluster.self());
    }
    SecondClusterCheck.requireNoPartRuns(cluster, answer.members());
  }

  /// A member publishes its client URLs when it first starts.
  private static void requireNeverStarted(Member member) throws StartException {
    if (!member.clientUrls().isEmpty()) {
      throw new StartException(
          "member %s has already been bootstrapped, but has no WAL: check --data-dir and --wal-dir. If they are right, %s"
              .formatted(MemberIds.hex(member.id()), MemberLog.REPAIR_MEMBER));
    }
  }

  /// Lists the URLs of both sides, so that the operator can correct the flag.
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

  /// CLUS-15: a member that is older than the cluster cannot apply the cluster's log.
  private void requireCompatible(List<Member> members, long self) throws StartException {
    Retries retries = new Retries(RETRY_LIMIT, RETRY_PAUSE);
    List<PeerVersions> peers = versions(members, self, JOIN_NANOS);
    while (peers.isEmpty() && retries.awaitNext()) {
      peers = versions(members, self, JOIN_NANOS);
    }
    requireNotTooOld(peers, self);
    ReleaseNumber own = ReleaseNumber.parse(Version.ETCD);
    boolean known = false;
    for (PeerVersions peer : peers) {
      ReleaseNumber version = peer.cluster();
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

  /// Refuses before this member has stored or sent anything.
  private static void requireNotTooOld(List<PeerVersions> peers, long self) throws StartException {
    for (PeerVersions peer : peers) {
      if (isTooOld(peer.server())) {
        throw tooOld(
            "member %s runs etcd %s".formatted(MemberIds.hex(peer.id()), peer.server()), self);
      }
      if (isTooOld(peer.cluster()) && !PROVISIONAL.equals(peer.cluster())) {
        throw tooOld("its version is " + peer.cluster(), self);
      }
    }
  }

  /// Returns the ID of the cluster that the member at `url` is in, or 0 if it does not respond.
  long clusterIdAt(String url) {
    Answer answer = firstAnswer(List.of(URI.create(url)), JOIN_NANOS, false);
    return answer == null ? 0 : answer.clusterId();
  }

  boolean runsTooOld(Member member) {
    PeerVersions versions = versions(member, JOIN_NANOS);
    return versions != null && isTooOld(versions.server());
  }

  private static boolean isTooOld(@Nullable ReleaseNumber version) {
    return version != null && version.compareTo(OLDEST) < 0;
  }

  private static StartException tooOld(String finding, long self) {
    return new StartException(
        ("incompatible with current running cluster: %s, and this member needs %s or later;"
                + " remove this member (etcdctl member remove %s), upgrade the cluster to %s one"
                + " minor version at a time, and add the member again")
            .formatted(finding, OLDEST, MemberIds.hex(self), OLDEST));
  }

  /// The versions of the other voters that respond.
  private List<PeerVersions> versions(List<Member> members, long self, long timeoutNanos) {
    List<PeerVersions> found = new ArrayList<>();
    for (Member member : members) {
      PeerVersions versions =
          member.id() == self || member.learner() ? null : versions(member, timeoutNanos);
      if (versions != null) {
        found.add(versions);
      }
    }
    return found;
  }

  private @Nullable PeerVersions versions(Member member, long timeoutNanos) {
    for (String url : member.peerUrls()) {
      try {
        byte[] body = get(URI.create(url), "/version", timeoutNanos).body();
        Versions.Body told = Json.parse(body, Versions.Body.class);
        return new PeerVersions(
            member.id(), version(told.etcdserver()), version(told.etcdcluster()));
      } catch (RuntimeException e) {
        // The next URL may work.
        continue;
      }
    }
    return null;
  }

  private static @Nullable ReleaseNumber version(@Nullable String text) {
    return text == null ? null : ReleaseNumber.parse(text);
  }

  private static List<URI> others(InitialCluster listed) {
    return listed.members().stream()
        .filter(member -> member.id() != listed.self())
        .flatMap(member -> member.peerUrls().stream().map(URI::create))
        .sorted()
        .toList();
  }

  private @Nullable Answer firstAnswer(List<URI> urls, long timeoutNanos, boolean logFailures) {
    for (URI url : urls) {
      String error;
      try {
        PeerClient.Response response = get(url, "/members", timeoutNanos);
        String clusterId = response.headers().get(PeerIdentity.CLUSTER_ID);
        if (response.status() == 200 && clusterId != null) {
          return new Answer(
              Long.parseUnsignedLong(clusterId, 16),
              MemberJson.decodeList(response.body()),
              response.headers().getInt(PeerServer.REPLICAS, 0));
        }
        error = "status " + response.status() + " is not the response of a peer port";
      } catch (CompletionException | IllegalArgumentException e) {
        error = (e.getCause() == null ? e : e.getCause()).getMessage();
      }
      if (logFailures) {
        LOG.atWarn()
            .addKeyValue("address", url + "/members")
            .addKeyValue("error", error)
            .log("failed to get cluster response");
      }
    }
    return null;
  }

  private PeerClient.Response get(URI url, String path, long timeoutNanos) {
    return client.call(url, "GET", path, new byte[0], "", timeoutNanos, MAX_ANSWER_BYTES).join();
  }
}
