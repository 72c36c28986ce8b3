package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.RawNode;
import dev.etcdj.raft.Role;
import dev.etcdj.raft.Status;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Speeds up the election after the leader's process has exited or the leader was removed from the
/// cluster. An exit is detected when the leader's port refuses connections. This member then
/// forgets the leader, so that it can vote before the election timeout. The voters campaign one
/// after another, to avoid a split vote. If no candidate wins within an election timeout, Raft's
/// normal timers take over.
///
/// A false alarm (the leader is in fact still running) is safe. This member follows the leader
/// again at the leader's next heartbeat, and the leader keeps its role unless a majority found its
/// port closed.
///
/// If the leader's port often refuses connections for a moment, for example because a proxy
/// restarts, each outage could cause an election. After repeated false alarms, this member
/// therefore ignores refused connections and waits for the normal election timeout. It reacts to
/// them again once there has been no false alarm for some time.
@OwnedBy("raft-loop")
final class LeaderLoss {
  /// The number of ticks that each voter gets for its campaign before the next voter starts. This
  /// is enough for two round trips and an fsync.
  private static final int TICKS_PER_CANDIDACY = 2;

  /// Messages that the leader sent before its process exited may still arrive for this many ticks,
  /// so they do not prove that it is running.
  private static final int IN_FLIGHT_TICKS = 2;

  /// After this many false reports that the leader has exited, further reports start no election.
  /// The first false report is tolerated, because the leader may have restarted quickly.
  private static final int MAX_FALSE_ALARMS = 2;

  /// `falseAlarms` is reset after this many election timeouts without a false report that the
  /// leader has exited.
  static final int FALSE_ALARM_RESET_TIMEOUTS = 300;

  private final RawNode node;
  private final int electionTicks;
  private int ticks;

  /// The ID of the leader that was reported to have exited within the last election timeout, or 0
  /// if there is none.
  private long suspect;
  private int suspectTicks;
  private int falseAlarms;
  private long ticksSinceFalseAlarm;

  /// The voters that may replace the lost leader, including this member, in the order in which they
  /// campaign. It is null if no leader is being replaced or if this member is not a voter.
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

  /// Handles the removal of member `id` from the cluster. If that member was the leader, an early
  /// election follows.
  void removed(long id) {
    if (isLeader(id)) {
      replaceLeader(id);
    }
  }

  /// Handles a message from member `id`. If that member is the leader that was reported to have
  /// exited, and the message is too late to have been in flight then, counts the report as a false
  /// alarm.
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

  /// Advances the timers. If a lost leader is being replaced and it is this member's turn, starts a
  /// campaign. Call it after each tick of Raft.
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
      // The lost leader may still hold a read lease that this member has granted. This member must
      // not campaign before the lease expires, so the voters' turns start only then.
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
