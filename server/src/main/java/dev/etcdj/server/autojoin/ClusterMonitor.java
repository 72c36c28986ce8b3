package dev.etcdj.server.autojoin;

import dev.etcdj.server.autojoin.JoinMessages.ClusterView;
import dev.etcdj.server.autojoin.JoinMessages.Status;
import dev.etcdj.server.autojoin.JoinPeers.Round;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.membership.Member;
import dev.etcdj.server.membership.MemberIds;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Watches the cluster from one member with data. It decides when the member may serve clients,
/// and reports a lost quorum. All state belongs to the timers' thread.
final class ClusterMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterMonitor.class);
  private static final long REPEAT_NANOS = 10_000_000_000L;
  private static final long RETRY_NANOS = 1_000_000_000L;

  /// After so many election timeouts without a leader, an election is not merely slow.
  private static final int PATIENCE_ELECTIONS = 5;

  private final JoinPeers peers;
  private final AutoJoin.Parts parts;
  private final AutoJoin.Host host;
  private final AutoJoin.DataState data;
  private final Path dataDir;
  private final long patienceNanos;

  /// How often the founder has responded for another cluster since it last did for this one. Its
  /// silence does not reset this, because it may only be restarting.
  private long disagreements;

  private boolean founderAgrees;
  private boolean serving;
  private boolean restarting;
  private long leaderSeenNanos;
  private long nextReportNanos;

  ClusterMonitor(
      ServerConfig config,
      JoinPeers peers,
      AutoJoin.Parts parts,
      AutoJoin.DataState data,
      AutoJoin.Host host) {
    this.peers = peers;
    this.parts = parts;
    this.data = data;
    this.host = host;
    this.dataDir = config.storage().dataDir();
    this.patienceNanos = PATIENCE_ELECTIONS * config.timing().electionNanos();
  }

  void start() {
    leaderSeenNanos = parts.nanoClock().getAsLong();
    nextReportNanos = leaderSeenNanos;
    if (peers.self() == JoinPeers.FOUNDER) {
      founderAgrees = true;
    } else {
      askFounder();
    }
  }

  /// Only the founder forms clusters, so if it runs in another one, that one is the newer. The
  /// member keeps asking, because the founder may be unreachable when this member starts.
  private void askFounder() {
    peers.ask(
        List.of(JoinPeers.FOUNDER),
        round -> {
          Status founder = round.statuses().get(JoinPeers.FOUNDER);
          ClusterView cluster = founder == null ? null : founder.cluster();
          boolean agrees = cluster != null && cluster.id() == parts.membership().clusterId();
          if (agrees) {
            disagreements = 0;
          } else if (cluster != null) {
            founderDisagrees(cluster);
          }
          founderAgrees = disagreements == 0;
          var _ = parts.timers().after(agrees ? REPEAT_NANOS : RETRY_NANOS, this::askFounder);
        });
  }

  private void founderDisagrees(ClusterView other) {
    if (!serving && disagreements++ % (REPEAT_NANOS / RETRY_NANOS) == 0) {
      LOG.atError()
          .addKeyValue("cluster-id", MemberIds.hex(parts.membership().clusterId()))
          .addKeyValue("first-member", peers.name(JoinPeers.FOUNDER))
          .addKeyValue("first-member-cluster-id", MemberIds.hex(other.id()))
          .log(
              "auto-join: the first member belongs to another cluster, so this member serves no"
                  + " clients; delete the data directories of the cluster that you do not want");
    } else if (serving && other.leader() != 0 && !restarting) {
      // A founder without a leader may run on an old volume, and must not stop a working cluster.
      restart(AutoJoin.Restart.WITH_DATA);
    }
  }

  void check(int size) {
    if (restarting) {
      return;
    }
    if (!serving && founderAgrees && (!data.joining() || hasJoined(size))) {
      serving = true;
      host.mayServe();
    }
    long now = parts.nanoClock().getAsLong();
    if (hasLeader()) {
      leaderSeenNanos = now;
      if (host.takeRecoveryRequest()) {
        ignoreRecoveryRequest();
      }
    } else if (now - leaderSeenNanos > patienceNanos) {
      boolean recover = !isLogEmpty() && host.takeRecoveryRequest();
      if (recover || now - nextReportNanos >= 0) {
        nextReportNanos = now + REPEAT_NANOS;
        peers.askAll(round -> examine(round, recover));
      }
    }
  }

  private static void ignoreRecoveryRequest() {
    LOG.warn("auto-join: ignored the request to recover the quorum, because there is a leader");
  }

  /// A founder that served alone would acknowledge writes that only one disk holds.
  private boolean hasJoined(int size) {
    Member self = parts.membership().member(parts.membership().self());
    return self != null && !self.learner() && (size == 1 || voters().size() > 1);
  }

  /// A learner never campaigns, so it remembers a leader that is gone.
  private boolean hasLeader() {
    Member leader = parts.membership().member(parts.raft().view().leader());
    return leader != null && parts.isConnected(leader);
  }

  private boolean isLogEmpty() {
    return data.emptyLog() && parts.raft().view().committed() == 0;
  }

  private List<Member> voters() {
    return parts.membership().members().stream().filter(member -> !member.learner()).toList();
  }

  /// @param recover whether the operator has asked to recover the quorum
  private void examine(Round round, boolean recover) {
    if (restarting) {
      return;
    }
    boolean expected = false;
    boolean leaderFound = hasLeader();
    String best = peers.name(peers.self());
    long bestCommitted = parts.raft().view().committed();
    List<String> empty = new ArrayList<>();
    for (Status status : round.statuses().values()) {
      ClusterView cluster = status.cluster();
      if (cluster == null) {
        empty.add(status.sender().name());
      } else if (cluster.id() == parts.membership().clusterId()) {
        expected |= cluster.memberAt(peers.self()) == parts.membership().self();
        leaderFound |= cluster.leader() == status.id();
        if (cluster.committed() > bestCommitted) {
          best = status.sender().name();
          bestCommitted = cluster.committed();
        }
      }
    }
    if (isLogEmpty()) {
      if (!expected && !hasLeader()) {
        // It has promised nothing, and its data directory would keep a new cluster from forming.
        restart(AutoJoin.Restart.EMPTY);
      }
    } else if (leaderFound) {
      if (recover) {
        ignoreRecoveryRequest();
      }
    } else if (recover) {
      restart(AutoJoin.Restart.AS_ONLY_MEMBER);
    } else {
      LOG.atError()
          .addKeyValue("voters", voters().stream().map(Member::name).toList())
          .addKeyValue("empty", empty)
          .addKeyValue("unreachable", round.problems().keySet().stream().map(peers::name).toList())
          .addKeyValue("run-on", best)
          .addKeyValue("command", "etcdutl-j recover-quorum --data-dir=" + dataDir)
          .log(
              "auto-join: the cluster has no quorum; if a majority of the voters has lost its data"
                  + " for good, run the command on one survivor, which may lose the latest writes");
    }
  }

  private void restart(AutoJoin.Restart how) {
    restarting = true;
    host.restart(how);
  }
}
