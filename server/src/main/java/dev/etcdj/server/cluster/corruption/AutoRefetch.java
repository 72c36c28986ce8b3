package dev.etcdj.server.cluster.corruption;

import dev.etcdj.core.consensus.propose.Connections;
import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.consensus.raftnode.TransferReason;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.statemachine.state.AlarmStore;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import java.util.List;
import java.util.function.Consumer;

/// Does for a member with a CORRUPT alarm what its operator would (`--auto-refetch`): ends it, so
/// that it can fetch everything anew, and disarms the alarm afterwards. An alarm for the whole
/// cluster is left to the operator, since no majority is known to be right.
@OwnedBy("timers")
public final class AutoRefetch {
  private static final long PERIOD_NANOS = 250_000_000L;

  /// Ten minutes. A member that differs again and again must not keep the others copying.
  static final int LOOKS_BETWEEN_REFETCHES = 2_400;

  /// Two seconds. Writes wait during a transfer, so the pause doubles after each attempt.
  private static final int LOOKS_AFTER_TRANSFER = 8;

  private static final int MAX_DOUBLINGS = 5;

  private static final TransferReason REASON =
      new TransferReason(TransferReason.Kind.CORRUPTION, "this member has a CORRUPT alarm");

  private final RaftHandle raft;
  private final Membership membership;
  private final AlarmStore alarms;
  private final Proposer proposer;
  private final Connections connections;
  private final Consumer<Throwable> end;

  /// Whether an alarm is still about the store that was replaced.
  private boolean disarming;

  private int looksToWait;

  /// Transfers that this member has tried since its alarm was raised.
  private int transfers;

  private int looksToNextTransfer;

  /// @param refetched whether this start has fetched everything anew
  /// @param end ends the member
  public AutoRefetch(
      RaftHandle raft,
      Membership membership,
      AlarmStore alarms,
      Proposer proposer,
      Connections connections,
      boolean refetched,
      Consumer<Throwable> end) {
    this.raft = raft;
    this.membership = membership;
    this.alarms = alarms;
    this.proposer = proposer;
    this.connections = connections;
    this.end = end;
    this.disarming = refetched;
    this.looksToWait = refetched ? LOOKS_BETWEEN_REFETCHES : 0;
  }

  /// Looks at the alarms from now on.
  public void start(Timers timers) {
    timers.every(PERIOD_NANOS, this::look);
  }

  void look() {
    looksToWait = Math.max(0, looksToWait - 1);
    looksToNextTransfer = Math.max(0, looksToNextTransfer - 1);
    if (!isCorrupt(membership.self())) {
      disarming = false;
      transfers = 0;
    } else if (disarming) {
      disarm();
    } else if (looksToWait == 0 && raft.view().hasLeader() && othersAreHealthyMajority()) {
      if (raft.view().isLeader()) {
        handOver();
      } else {
        end.accept(new MemberCorruptException());
      }
    }
  }

  private boolean isCorrupt(long id) {
    return alarms.isActive(id, AlarmType.CORRUPT);
  }

  /// Asks the healthy voters in turn: the one that raft finds best placed may be corrupt too.
  private void handOver() {
    List<Member> healthy = healthyVoters();
    if (looksToNextTransfer == 0 && !healthy.isEmpty()) {
      looksToNextTransfer = LOOKS_AFTER_TRANSFER << Math.min(transfers, MAX_DOUBLINGS);
      var _ = raft.transferLeadership(healthy.get(transfers++ % healthy.size()).id(), REASON);
    }
  }

  private List<Member> healthyVoters() {
    return membership.members().stream()
        .filter(one -> !one.learner() && !isCorrupt(one.id()))
        .filter(
            voter -> connections.activeSince(voter.id()) != 0 && connections.canServe(voter.id()))
        .toList();
  }

  private boolean othersAreHealthyMajority() {
    long voters = membership.members().stream().filter(one -> !one.learner()).count();
    return !isCorrupt(0) && healthyVoters().size() > voters / 2;
  }

  private void disarm() {
    AlarmRequest request =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
            .setMemberID(membership.self())
            .setAlarm(AlarmType.CORRUPT)
            .build();
    var _ = proposer.propose(InternalRaftRequest.ALARM_FIELD_NUMBER, request, _ -> {});
  }
}
