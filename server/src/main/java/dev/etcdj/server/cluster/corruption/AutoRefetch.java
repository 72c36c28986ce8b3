package dev.etcdj.server.cluster.corruption;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.server.cluster.propose.Connections;
import dev.etcdj.server.cluster.propose.Proposer;
import dev.etcdj.server.cluster.propose.Timers;
import dev.etcdj.server.cluster.raftnode.RaftHandle;
import dev.etcdj.server.membership.Member;
import dev.etcdj.server.membership.Membership;
import dev.etcdj.server.statemachine.state.AlarmStore;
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

  private final RaftHandle raft;
  private final Membership membership;
  private final AlarmStore alarms;
  private final Proposer proposer;
  private final Connections connections;
  private final Consumer<Throwable> end;

  /// Whether an alarm is still about the store that was replaced.
  private boolean disarming;

  private int looksToWait;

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
    if (!isCorrupt(membership.self())) {
      disarming = false;
    } else if (disarming) {
      disarm();
    } else if (looksToWait == 0 && raft.view().hasLeader() && othersAreHealthyMajority()) {
      if (raft.view().isLeader()) {
        var _ = raft.transferLeadership();
      } else {
        end.accept(new MemberCorruptException());
      }
    }
  }

  private boolean isCorrupt(long id) {
    return alarms.isActive(id, AlarmType.CORRUPT);
  }

  private boolean othersAreHealthyMajority() {
    List<Member> voters = membership.members().stream().filter(one -> !one.learner()).toList();
    long healthy =
        voters.stream()
            .filter(voter -> !isCorrupt(voter.id()) && connections.activeSince(voter.id()) != 0)
            .count();
    return !isCorrupt(0) && healthy > voters.size() / 2;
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
