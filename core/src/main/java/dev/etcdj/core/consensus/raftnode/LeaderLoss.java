package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.raft.RawNode;
import dev.etcdj.raft.Role;
import dev.etcdj.raft.Status;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Shortens the election after the leader's process has ended, which shows when nobody listens any
/// more where it did, or after the leader was removed from the cluster. This node then forgets the
/// leader, so that others get its vote before the election timeout, and the voters stand for
/// election one after the other, so that they do not take votes from each other. If none wins
/// within an election timeout, raft's own timers go on.
///
/// A leader that lives after all loses nothing: it is followed again at its next heartbeat, and
/// stays unless a majority saw it gone.
///
/// Where ports refuse connections for a moment again and again, as behind a proxy that restarts,
/// each moment would cost an election. So after repeated false alarms this node waits for the
/// election timeout, until they have stopped for a while.
@OwnedBy("raft-loop")
final class LeaderLoss {
  /// Time enough for two rounds of messages and a sync.
  private static final int TICKS_PER_CANDIDACY = 2;

  /// Messages that were on their way when the process ended arrive within this time.
  private static final int IN_FLIGHT_TICKS = 2;

  /// One false alarm may be a member that restarted quickly.
  private static final int MAX_FALSE_ALARMS = 2;

  /// False alarms are forgotten after so many election timeouts without one.
  static final int FORGET_TIMEOUTS = 300;

  private final RawNode node;
  private final int electionTicks;
  private int ticks;

  /// The leader that was reported gone within the last election timeout, or 0.
  private long suspect;
  private int suspectTicks;
  private int falseAlarms;
  private long ticksSinceFalseAlarm;

  /// Who may follow the lost leader, this node among them, in the order in which they stand; null
  /// while none is missed, and on a node that does not vote.
  private @Nullable List<Long> heirs;

  LeaderLoss(RawNode node, int electionTicks) {
    this.node = node;
    this.electionTicks = electionTicks;
  }

  /// The port of member `id` refuses connections, so its process has probably ended.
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

  /// Member `id` was removed from the cluster.
  void removed(long id) {
    if (isLeader(id)) {
      replaceLeader(id);
    }
  }

  /// A message from member `id` has arrived.
  void heard(long id) {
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
    heirs =
        voters.contains(status.id())
            ? voters.reversed().stream().filter(voter -> voter != id).toList()
            : null;
    ticks = 0;
  }

  /// One tick of raft's clock, after raft has seen it.
  void tick() {
    if (suspect != 0 && ++suspectTicks > electionTicks) {
      suspect = 0;
      suspectTicks = 0;
    }
    if (++ticksSinceFalseAlarm > (long) FORGET_TIMEOUTS * electionTicks) {
      falseAlarms = 0;
    }
    List<Long> candidates = heirs;
    if (candidates == null) {
      return;
    }
    Status status = node.status();
    if (status.softState().leader() == 0 && node.isBoundByPromise()) {
      // The turns begin when the lost leader's lease has ended.
      return;
    }
    int turn = ticks % (TICKS_PER_CANDIDACY * candidates.size());
    boolean isOver = status.softState().leader() != 0 || ticks++ >= electionTicks;
    if (isOver) {
      heirs = null;
    } else if (turn == TICKS_PER_CANDIDACY * candidates.indexOf(status.id())
        && status.softState().role() != Role.CANDIDATE) {
      var _ = node.campaign();
    }
  }
}
