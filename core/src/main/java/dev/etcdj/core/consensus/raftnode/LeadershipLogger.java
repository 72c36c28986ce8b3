package dev.etcdj.core.consensus.raftnode;

import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs leader changes and leader transfers. The messages use etcd's wording, because operators
/// search their logs for that wording.
public final class LeadershipLogger {
  private static final Logger LOG = LoggerFactory.getLogger(LeadershipLogger.class);

  private LeadershipLogger() {}

  /// Returns the log line for a change from `before` to `now`, or empty if the leader is the same.
  public static Optional<String> describeChange(RaftView before, RaftView now) {
    if (before.leader() == now.leader()) {
      return Optional.empty();
    }
    String change;
    if (!now.hasLeader()) {
      change = "lost leader " + hex(before.leader());
    } else if (!before.hasLeader()) {
      change = "elected leader " + hex(now.leader());
    } else {
      change = "changed leader from " + hex(before.leader()) + " to " + hex(now.leader());
    }
    return Optional.of("raft.node: " + hex(now.self()) + " " + change + " at term " + now.term());
  }

  /// Logs that this member, the leader, asks `transferee` to take over.
  public static void transferStarting(long self, long transferee) {
    LOG.atInfo()
        .addKeyValue("local-member-id", hex(self))
        .addKeyValue("current-leader-member-id", hex(self))
        .addKeyValue("transferee-member-id", hex(transferee))
        .log("leadership transfer starting");
  }

  /// Logs that `leader` has taken over from this member.
  public static void transferFinished(long self, long leader) {
    LOG.atInfo()
        .addKeyValue("local-member-id", hex(self))
        .addKeyValue("old-leader-member-id", hex(self))
        .addKeyValue("new-leader-member-id", hex(leader))
        .log("leadership transfer finished");
  }

  /// Logs that this member has transferred leadership to another member, and why.
  public static void leadershipTransferred(RaftView now, TransferReason reason) {
    (reason.kind() == TransferReason.Kind.DISK ? LOG.atWarn() : LOG.atInfo())
        .addKeyValue("transferee-id", hex(now.leader()))
        .addKeyValue("term", now.term())
        .addKeyValue("reason", reason.text())
        .log(
            switch (reason.kind()) {
              case DISK -> "leadership was handed over, because this member's disk holds writes up";
              case PRIORITY -> "leadership was handed over to a member of higher priority";
              case REQUEST, SHUTDOWN, CORRUPTION -> "leadership was handed over";
            });
  }

  /// Logs that a leader transfer did not finish within an election timeout. Writes were blocked
  /// during that time.
  static void transferTimedOut(long transferee, TransferReason reason) {
    LOG.atInfo()
        .addKeyValue("transferee-id", hex(transferee))
        .addKeyValue("reason", reason.text())
        .log("leadership transfer did not finish within an election timeout");
  }

  private static String hex(long id) {
    return Long.toHexString(id);
  }
}
