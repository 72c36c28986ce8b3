package dev.etcdj.server.api.service.maintenance;

import dev.etcdj.core.consensus.raftnode.LeaderNews;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.proto.etcdserverpb.MoveLeaderRequest;
import dev.etcdj.proto.etcdserverpb.MoveLeaderResponse;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.api.pipeline.LearnerPolicy;
import dev.etcdj.server.api.pipeline.ServiceContext;
import dev.etcdj.server.api.pipeline.UnaryCall;
import dev.etcdj.server.api.pipeline.UnaryOperation;
import java.util.concurrent.TimeUnit;

/// `Maintenance.MoveLeader` (CLUS-105..107): hands leadership to the member that the caller names,
/// and answers when that one leads.
public final class MoveLeader extends UnaryOperation<MoveLeaderRequest> {

  /// A transfer that has not come about by then was given up by raft.
  private static final long LIMIT_NANOS = TimeUnit.SECONDS.toNanos(7);

  /// Each polls from a timer until the leader has changed.
  private final MaintenanceQueue queue = new MaintenanceQueue(64);

  private final ServiceContext context;

  public MoveLeader(ServiceContext context) {
    super(
        "etcdserverpb.Maintenance/MoveLeader",
        MoveLeaderRequest.getDefaultInstance(),
        LearnerPolicy.REFUSED);
    this.context = context;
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
    RaftView view = context.raft().view();
    if (!view.isLeader()) {
      throw RpcError.NOT_LEADER.exception();
    }
    long target = call.request().getTargetID();
    Member member = context.membership().member(target);
    boolean worse = !context.health().canServe(target) && context.health().canServe(view.self());
    if (member == null || member.learner() || worse) {
      throw RpcError.BAD_LEADER_TRANSFEREE.exception();
    }
    if (target == view.self()) {
      call.reply(MoveLeaderResponse.getDefaultInstance());
      queue.end();
    } else {
      LeaderNews.transferStarting(view.self(), target);
      context.raft().transferLeader(target);
      await(call, target, LIMIT_NANOS);
    }
  }

  /// Looks again and again, from the timers' thread.
  private void await(UnaryCall<MoveLeaderRequest> call, long target, long nanosLeft) {
    if (context.raft().view().leader() == target) {
      queue.end();
      LeaderNews.transferFinished(context.membership().self(), target);
      call.loop().execute(() -> call.reply(MoveLeaderResponse.getDefaultInstance()));
    } else if (nanosLeft <= 0) {
      queue.end();
      call.failed(RpcError.LEADER_TRANSFER_TIMEOUT.exception());
    } else {
      long pause = context.limits().electionTimeoutNanos() / 20;
      var _ = context.timers().after(pause, () -> await(call, target, nanosLeft - pause));
    }
  }
}
