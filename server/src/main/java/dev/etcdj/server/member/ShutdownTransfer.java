package dev.etcdj.server.member;

import dev.etcdj.core.consensus.raftnode.RaftLoop;
import dev.etcdj.core.consensus.raftnode.TransferReason;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.server.config.TimingConfig;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Transfers leadership before a leader shuts down. Without the transfer, the cluster would have no
/// leader for an election timeout.
final class ShutdownTransfer {
  private static final Logger LOG = LoggerFactory.getLogger(ShutdownTransfer.class);
  private static final TransferReason REASON =
      new TransferReason(TransferReason.Kind.SHUTDOWN, "this member shuts down");

  private ShutdownTransfer() {}

  /// Blocks for at most two election timeouts. Does nothing on a follower.
  static void run(RaftLoop raft, Membership membership, TimingConfig timing) {
    if (!raft.view().isLeader()) {
      return;
    }
    boolean transferred;
    try {
      transferred =
          raft.transferLeadership(0, REASON)
              .completeOnTimeout(false, 2L * timing.electionMillis(), TimeUnit.MILLISECONDS)
              .get();
    } catch (InterruptedException | ExecutionException e) {
      transferred = false;
    }
    String self = MemberIds.hex(membership.self());
    if (transferred) {
      LOG.atInfo()
          .addKeyValue("local-member-id", self)
          .addKeyValue("old-leader-member-id", self)
          .addKeyValue("new-leader-member-id", MemberIds.hex(raft.view().leader()))
          .log("leadership transfer finished");
    } else if (membership.members().stream().filter(m -> !m.learner()).count() == 1) {
      LOG.atInfo()
          .addKeyValue("local-member-id", self)
          .log("skipped leadership transfer for single voting member cluster");
    } else {
      LOG.atWarn().addKeyValue("local-member-id", self).log("leadership transfer failed");
    }
  }
}
