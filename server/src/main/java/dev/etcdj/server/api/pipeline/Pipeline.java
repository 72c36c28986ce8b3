package dev.etcdj.server.api.pipeline;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.admission.Account;
import dev.etcdj.server.admission.Admission;

/// The stages of every request, on every transport. Their order decides which error a client sees
/// when several apply, so it is etcd's:
///
/// 1. preconditions: whether the member sheds its clients, learner, version of the client, leader
///    (KV-20)
/// 2. quota, then validation (KV-21)
/// 3. a write: authentication, authorisation unless apply does it, the window, proposal (KV-22); a
///    read: the read index if it is linearizable, authentication, authorisation, the read (KV-50,
///    AUTH-78)
///
/// [UnaryLifecycle] and [StreamLifecycle] hold the state of a call and turn what a stage throws
/// into its error. Everything runs on the call's loop and does not block.
public final class Pipeline {
  private final ServiceContext context;
  private final Operations operations = new Operations();
  private final Preconditions preconditions;
  private final ClientShedding shedding;
  private final Admission admission;
  private final Access access;
  private final WriteSizes writeSizes;
  private final QuotaCheck quotas;
  private final OpenStreams streams = new OpenStreams();

  public Pipeline(ServiceContext context, Authenticator authenticator) {
    this.context = context;
    this.preconditions =
        new Preconditions(context.membership(), context.raft(), context.proposer());
    this.admission = context.admission();
    this.shedding = new ClientShedding(context.health());
    context.health().afterEachCheck(this::endShedCalls);
    this.writeSizes = new WriteSizes(context);
    this.quotas = new QuotaCheck(context.stores());
    this.access = new Access(authenticator, context.stores());
    var _ =
        new LeaderMonitor(
            context.raft(), context.timers(), context.limits().electionTimeoutNanos(), streams);
  }

  private void endShedCalls() {
    if (context.health().hasShedForAPeriod()) {
      admission.forEachCall(Account.Owner::endIfMemberSheds);
    }
  }

  /// What there is to serve.
  public Operations operations() {
    return operations;
  }

  public Admission admission() {
    return admission;
  }

  public QuotaCheck quotas() {
    return quotas;
  }

  ClientShedding shedding() {
    return shedding;
  }

  /// Stage 1.
  ///
  /// @return false if the call has been ended with an error
  boolean checkPreconditions(Operation<?> operation, Call call) {
    EtcdException refusal =
        shedding.refuses(operation)
            ? RpcError.MEMBER_CANNOT_SERVE.exception()
            : preconditions.refusal(operation, call);
    if (refusal != null) {
      call.fail(refusal);
    }
    return refusal == null;
  }

  /// Stages 2 and 3 of a unary call.
  <Q extends MessageLite> void start(UnaryLifecycle<Q> call) {
    UnaryOperation<Q> operation = call.operation;
    Q request = call.request();
    long cost = operation.quotaCost(request);
    if (!context.state().space().allows(cost)) {
      // This call may be the first to find the member full.
      context.health().refresh();
      if (shedding.refuses(operation)) {
        throw RpcError.MEMBER_CANNOT_SERVE.exception();
      }
      // The error is sent once the alarm is raised (KV-120).
      context.state().space().refuse(cost, () -> call.failed(RpcError.NO_SPACE.exception()));
      return;
    }
    operation.validate(request);
    UnaryOperation.Route route = operation.route(request);
    call.holdRequest();
    boolean serializable = route == UnaryOperation.Route.READ_SERIALIZABLE;
    // No key can be read while a snapshot replaces the store, so such a read waits too.
    boolean awaitsStore =
        serializable && context.health().isInstalling() && !operation.key(request).isEmpty();
    if ((awaitsStore || !serializable) && shedding.refusesToWait(call)) {
      shedding.refuse(call);
    } else if (awaitsStore) {
      context.reads().await(call);
    } else if (route != UnaryOperation.Route.READ_LINEARIZABLE) {
      resume(call);
    } else if (operation.learners() == LearnerPolicy.SERIALIZABLE_ONLY
        && preconditions.isPlainLearner()) {
      call.fail(RpcError.NOT_SUPPORTED_FOR_LEARNER.exception());
    } else {
      context.progress().follow(call);
      context.reads().await(call);
    }
  }

  /// Stage 3, which begins again whenever the call has waited: for the read index, for its token to
  /// be known, or for admission.
  <Q extends MessageLite> void resume(UnaryLifecycle<Q> call) {
    UnaryOperation<Q> operation = call.operation;
    Q request = call.request();
    switch (operation.route(request)) {
      case PROPOSE -> propose(operation, call, request);
      case COMPOSED -> operation.read(call);
      case READ_SERIALIZABLE, READ_LINEARIZABLE -> {
        AuthInfo who = access.admitted(operation, request, call, call);
        if (who != null) {
          operation.read(call, who);
        }
      }
    }
  }

  private <Q extends MessageLite> void propose(
      UnaryOperation<Q> operation, UnaryLifecycle<Q> call, Q request) {
    if (context.proposer().isStopped()) {
      throw CallErrors.stopped();
    }
    AuthInfo who = access.authenticate(call, call);
    if (who == null || !access.authorise(who, operation, request, call)) {
      return;
    }
    writeSizes.check(request);
    if (call.enterWindow() && call.reserveResponse()) {
      call.holdUntilApplied(quotas.reserve(operation, request, who));
      operation.propose(context.proposer(), call, who);
    }
  }

  /// Serves a stream. Its handler authorises it, since some streams do so for each request.
  public <Q extends MessageLite> StreamHandler<Q> open(
      StreamOperation<Q> operation, StreamCall call) {
    StreamHandler<Q> handler = operation.open(call, access);
    call.onClose(() -> streams.remove(call));
    streams.add(call, call.requiresLeader(), !operation.takesOneRequest());
    return handler;
  }

  /// Ends the streams that would never end by themselves, now and from now on: the member is about
  /// to stop, and their clients should go on elsewhere. Any thread.
  public void drain() {
    streams.drain();
  }
}
