package dev.etcdj.server.api.service.maintenance;

import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.LeadershipLogger;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.pipeline.LearnerPolicy;
import dev.etcdj.core.pipeline.UnaryCall;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.proto.etcdserverpb.MoveLeaderRequest;
import dev.etcdj.proto.etcdserverpb.MoveLeaderResponse;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.cluster.health.MemberHealth;
import java.util.concurrent.TimeUnit;

/// `Maintenance.MoveLeader` (CLUS-105..107): hands leadership to the member that the caller names,
/// and answers when that one leads.
public final class MoveLeader extends UnaryOperation<MoveLeaderRequest> {

  /// A transfer that has not come about by then was given up by raft.
  private static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(7);

  /// Each polls from a timer until the leader has changed.
  private final MaintenanceQueue queue = new MaintenanceQueue(64);

  private final RaftHandle raft;
  private final Membership membership;
  private final MemberHealth health;
  private final Timers timers;
  private final long electionNanos;

  public MoveLeader(
      RaftHandle raft,
      Membership membership,
      MemberHealth health,
      Timers timers,
      long electionNanos) {
    super(
        "etcdserverpb.Maintenance/MoveLeader",
        MoveLeaderRequest.getDefaultInstance(),
        LearnerPolicy.REFUSED);
    this.raft = raft;
    this.membership = membership;
    this.health = health;
    this.timers = timers;
    this.electionNanos = electionNanos;
  }

  @Override
  public Permission permission(MoveLeaderRequest request) {
    return Permission.ROOT;
  }

  @Override
  public Route route(MoveLeaderRequest request) {
    return Route.READ_SERIALIZABLE;
  }

  @Override
  protected void read(UnaryCall<MoveLeaderRequest> call) {
    queue.begin(call, () -> transfer(call));
  }

  private void transfer(UnaryCall<MoveLeaderRequest> call) {
    RaftView view = raft.view();
    if (!view.isLeader()) {
      throw RpcError.NOT_LEADER.exception();
    }
    long target = call.request().getTargetID();
    Member member = membership.member(target);
    boolean worse = !health.canServe(target) && health.canServe(view.self());
    if (member == null || member.learner() || worse) {
      throw RpcError.BAD_LEADER_TRANSFEREE.exception();
    }
    if (target == view.self()) {
      call.reply(MoveLeaderResponse.getDefaultInstance());
      queue.end();
    } else {
      LeadershipLogger.transferStarting(view.self(), target);
      raft.transferLeader(target);
      await(call, target, LIMIT_NANOS);
    }
  }

  /// Looks again and again, from the timers' thread.
  private void await(UnaryCall<MoveLeaderRequest> call, long target, long nanosLeft) {
    if (raft.view().leader() == target) {
      queue.end();
      LeadershipLogger.transferFinished(membership.self(), target);
      call.loop().execute(() -> call.reply(MoveLeaderResponse.getDefaultInstance()));
    } else if (nanosLeft <= 0) {
      queue.end();
      call.failed(RpcError.LEADER_TRANSFER_TIMEOUT.exception());
    } else {
      long pause = electionNanos / 20;
      var _ = timers.after(pause, () -> await(call, target, nanosLeft - pause));
    }
  }
}
