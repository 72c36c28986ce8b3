package dev.etcdj.server.api.service.maintenance;

import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.core.pipeline.LearnerPolicy;
import dev.etcdj.core.pipeline.UnaryCall;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.core.statemachine.space.StoreSpace;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.core.statemachine.wire.ResponseHeaders;
import dev.etcdj.proto.etcdserverpb.DowngradeRequest;
import dev.etcdj.proto.etcdserverpb.DowngradeResponse;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.membershippb.DowngradeInfoSetRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.cluster.version.ReleaseNumber;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// `Maintenance.Downgrade` (CLUS-140..143): lets the cluster go to the version before its own, or
/// says whether it could. The leader then does what is left (RAFT-165).
public final class Downgrade extends UnaryOperation<DowngradeRequest> {
  private static final Logger LOG = LoggerFactory.getLogger(Downgrade.class);

  private final ReplicatedState state;
  private final ResponseHeaders headers;
  private final StoreSpace space;
  private final Proposer proposer;

  public Downgrade(
      ReplicatedState state, ResponseHeaders headers, StoreSpace space, Proposer proposer) {
    super(
        "etcdserverpb.Maintenance/Downgrade",
        DowngradeRequest.getDefaultInstance(),
        LearnerPolicy.REFUSED);
    this.state = state;
    this.headers = headers;
    this.space = space;
    this.proposer = proposer;
  }

  @Override
  public Permission permission(DowngradeRequest request) {
    return Permission.ROOT;
  }

  /// What was decided before counts, so that two callers cannot both begin.
  @Override
  public Route route(DowngradeRequest request) {
    return Route.READ_LINEARIZABLE;
  }

  /// Looks at the request only now: who may not ask is not told what is wrong with it.
  @Override
  protected void read(UnaryCall<DowngradeRequest> call) {
    DowngradeRequest request = call.request();
    check(request);
    String running = state.downgrade().target();
    if (request.getAction() == DowngradeRequest.DowngradeAction.CANCEL) {
      if (running == null) {
        reply(call); // nobody needs to know that there was nothing to do
      } else {
        propose(call, null);
      }
      return;
    }
    ReleaseNumber target = ReleaseNumber.parse(request.getVersion());
    if (target == null || !clusterVersion().mayGoDownTo(target)) {
      throw RpcError.INVALID_DOWNGRADE_TARGET_VERSION.exception();
    }
    if (running != null) {
      throw RpcError.DOWNGRADE_IN_PROCESS.exception();
    }
    // The response has no place for a warning, so the validation fails. The downgrade itself goes
    // on, because the operator can start etcd with a larger quota than this member has.
    String shortage = space.etcdQuota().shortage();
    if (request.getAction() == DowngradeRequest.DowngradeAction.ENABLE) {
      if (shortage != null) {
        LOG.atWarn().addKeyValue("reason", shortage).log("raise the quota before you start etcd");
      }
      propose(call, target);
    } else if (shortage != null) {
      throw new EtcdException(RpcError.Code.FAILED_PRECONDITION, "etcdserver: " + shortage);
    } else {
      reply(call);
    }
  }

  private void check(DowngradeRequest request) {
    switch (request.getAction()) {
      case VALIDATE, ENABLE -> {
        if (ReleaseNumber.parse(request.getVersion()) == null) {
          throw RpcError.WRONG_DOWNGRADE_VERSION_FORMAT.exception();
        }
      }
      case CANCEL -> {}
      case UNRECOGNIZED -> throw RpcError.UNKNOWN_METHOD.exception();
    }
  }

  /// @param target null to end the job
  private void propose(UnaryCall<DowngradeRequest> call, @Nullable ReleaseNumber target) {
    DowngradeInfoSetRequest job =
        target == null
            ? DowngradeInfoSetRequest.getDefaultInstance()
            : DowngradeInfoSetRequest.newBuilder()
                .setEnabled(true)
                .setVer(target.clusterVersion())
                .build();
    call.trackProposal(
        proposer.propose(
            InternalRaftRequest.DOWNGRADE_INFO_SET_FIELD_NUMBER,
            job,
            result -> {
              if (result instanceof ApplyResult.Refused(var why)) {
                call.failed(why);
              } else {
                call.loop().execute(() -> reply(call));
              }
            }));
  }

  private void reply(UnaryCall<DowngradeRequest> call) {
    call.reply(
        DowngradeResponse.newBuilder()
            .setHeader(headers.message(state.kv().revision()))
            .setVersion(clusterVersion().toString())
            .build());
  }

  private ReleaseNumber clusterVersion() {
    String decided = state.membership().clusterVersion();
    ReleaseNumber version = decided == null ? null : ReleaseNumber.parse(decided);
    if (version == null) {
      throw RpcError.CLUSTER_VERSION_UNAVAILABLE.exception();
    }
    return version;
  }
}
