package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.RawNode;
import dev.etcdj.raft.Role;
import dev.etcdj.raft.Status;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Speeds up the election after the leader's process has exited or the leader was removed from the
/// cluster. An exit is detected when the leader's port refuses connections. This node then forgets
/// the leader, so that it can vote before the election timeout. The voters campaign one after
/// another, to avoid a split vote. If no candidate wins within an election timeout, Raft's normal
/// timers take over.
///
/// A false alarm does no harm: this node follows the leader again at its next heartbeat, and the
/// leader keeps its role unless a majority saw its port closed.
///
/// If ports often refuse connections briefly, such as behind a proxy that restarts, each outage
/// would cause an election. After repeated false alarms, this node therefore waits for the normal
/// election timeout, until there has been no false alarm for some time.
@OwnedBy("raft-loop")
final class LeaderLoss {
  /// The time slot of each candidate, which is enough for two round trips and an fsync.
  private static final int TICKS_PER_CANDIDACY = 2;

  /// Messages that were in flight when the process exited arrive within this time.
  private static final int IN_FLIGHT_TICKS = 2;

  /// A single false alarm is tolerated, because the member may have restarted quickly.
  private static final int MAX_FALSE_ALARMS = 2;

  /// The count of false alarms is reset after this many election timeouts without one.
  static final int FALSE_ALARM_RESET_TIMEOUTS = 300;

  private final RawNode node;
  private final int electionTicks;
  private int ticks;

  /// The leader whose exit was reported within the last election timeout, or 0.
  private long suspect;
  private int suspectTicks;
  private int falseAlarms;
  private long ticksSinceFalseAlarm;

  /// The voters that may replace the lost leader, including this node, in the order in which they
  /// campaign. It is null if no leader is being replaced or if this node is not a voter.
  private @Nullable List<Long> campaignOrder;

  LeaderLoss(RawNode node, int electionTicks) {
    this.node = node;
    this.electionTicks = electionTicks;
  }

  /// Handles a report that the port of member `id` refuses connections, which means that its
  /// process has probably exited.
  void gone(long id) {
    if (!isLeader(id)) {
      return;
    }
    if (suspect != id) {
      suspect = id;
      suspectTicks = 0;
    }
    if (falseAlarms < MAX_FALSE_ALARMS) {
      replaceLeader(id);
    }
  }

  /// Handles the removal of member `id` from the cluster.
  void removed(long id) {
    if (isLeader(id)) {
      replaceLeader(id);
    }
  }

  /// Counts a false alarm if the message from member `id` shows that the suspect is still running.
  void messageReceived(long id) {
    if (id == suspect && suspectTicks >= IN_FLIGHT_TICKS) {
      suspect = 0;
      suspectTicks = 0;
      falseAlarms = Math.min(falseAlarms + 1, MAX_FALSE_ALARMS);
      ticksSinceFalseAlarm = 0;
    }
  }

  private boolean isLeader(long id) {
    Status status = node.status();
    return id != 0 && id != status.id() && id == status.softState().leader();
  }

  private void replaceLeader(long id) {
    Status status = node.status();
    node.forgetLeader();
    List<Long> voters = status.confState().voters();
    campaignOrder =
        voters.contains(status.id())
            ? voters.reversed().stream().filter(voter -> voter != id).toList()
            : null;
    ticks = 0;
  }

  /// Campaigns if this node's time slot has come. Call it after each tick of Raft.
  void tick() {
    if (suspect != 0 && ++suspectTicks > electionTicks) {
      suspect = 0;
      suspectTicks = 0;
    }
    if (++ticksSinceFalseAlarm > (long) FALSE_ALARM_RESET_TIMEOUTS * electionTicks) {
      falseAlarms = 0;
    }
    List<Long> candidates = campaignOrder;
    if (candidates == null) {
      return;
    }
    Status status = node.status();
    if (status.softState().leader() == 0 && node.isBoundByPromise()) {
      // The time slots start when the lost leader's read lease has expired.
      return;
    }
    int tickInRound = ticks % (TICKS_PER_CANDIDACY * candidates.size());
    boolean isOver = status.softState().leader() != 0 || ticks++ >= electionTicks;
    if (isOver) {
      campaignOrder = null;
    } else if (tickInRound == TICKS_PER_CANDIDACY * candidates.indexOf(status.id())
        && status.softState().role() != Role.CANDIDATE) {
      var _ = node.campaign();
    }
  }
}
