package dev.etcdj.server.admission.policy;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.propose.Proposal;
import dev.etcdj.core.pipeline.CallErrors;
import dev.etcdj.core.pipeline.ResponseMemory;
import dev.etcdj.core.pipeline.Stage;
import dev.etcdj.core.pipeline.StoreRead;
import dev.etcdj.core.pipeline.UnaryLifecycle;
import dev.etcdj.core.pipeline.UnaryOperation.Route;
import dev.etcdj.core.pipeline.UnaryPermit;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.etcdserverpb.LeaseRevokeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.Flow;
import dev.etcdj.server.admission.MemoryQueue;
import dev.etcdj.server.admission.RequestClass;
import dev.etcdj.server.admission.Window;
import dev.etcdj.server.transport.call.RequestBudget;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The permit of one unary call. It holds the call's memory, its place in the write [Window], and
/// its share of the quotas.
@OwnedBy("event-loop")
final class UnaryAdmission<Q extends MessageLite> extends CallAdmission<UnaryLifecycle<Q>>
    implements UnaryPermit, Window.Write {
  /// A transaction with so few operations takes no more heap than a put with a medium value.
  private static final int FEW_OPS = 4;

  /// The request, the command and the result of one operation, measured with small keys and values.
  private static final long HEAP_BYTES_PER_OP = 512;

  private final boolean nested;
  private int requestBytes;

  /// The heap of the parsed request, in addition to its bytes.
  private long parsedBytes;

  /// Held from when the call asks for the window until its proposal has a result.
  private Window.@Nullable Ticket ticket;

  private QuotaCheck.@Nullable Reservation quota;

  /// Kept so that the read can run again if its response has to wait for memory.
  private @Nullable StoreRead read;

  private boolean responseReserved;
  private boolean released;
  private @Nullable ListMemory list;

  /// The heap of a write's result, in addition to the size of its response.
  private long resultOverheadBytes;

  /// The heap of a response that waits for memory.
  private long builtBytes;

  UnaryAdmission(
      OverloadControl control, UnaryLifecycle<Q> call, RequestClass requestClass, boolean nested) {
    super(control, call, requestClass, nested);
    this.nested = nested;
  }

  // ---- the request ------------------------------------------------------------------------------

  @Override
  public void checkServingWhenFull() {
    control.shedding.health().refresh();
    checkServing();
  }

  @Override
  public boolean admitRequest(int bytes, boolean dependsOnApply) {
    requestBytes = bytes;
    int ops = call.request() instanceof TxnRequest txn ? ops(txn) : 0;
    parsedBytes = ops <= FEW_OPS ? 0 : ops * HEAP_BYTES_PER_OP;
    // The transport has reserved what lies beyond its first window. A nested call has no transport.
    if (!account.tryAdd(
        (nested ? bytes : Math.min(bytes, RequestBudget.WINDOW_BYTES)) + parsedBytes)) {
      throw RefusalReason.REQUEST_MEMORY.exception();
    }
    if (dependsOnApply && refusesToWait()) {
      control.shedding.refuse(call);
      return false;
    }
    return true;
  }

  /// A nested call is not shed, because its outer call may have written already.
  private boolean refusesToWait() {
    return !nested && control.shedding.refusesToWait(call);
  }

  private static int ops(TxnRequest txn) {
    return txn.getCompareCount() + ops(txn.getSuccessList()) + ops(txn.getFailureList());
  }

  private static int ops(List<RequestOp> branch) {
    int count = branch.size();
    for (RequestOp op : branch) {
      if (op.hasRequestTxn()) {
        count += ops(op.getRequestTxn());
      }
    }
    return count;
  }

  // ---- a write ----------------------------------------------------------------------------------

  @Override
  public boolean admitWrite() {
    control.writeSizes.check(call.request());
    return enterWindow() && reserveExpectedResponse();
  }

  private boolean enterWindow() {
    boolean revokesLease = call.request() instanceof LeaseRevokeRequest;
    if (ticket != null || !control.admission.needsWindow(account, revokesLease)) {
      return true;
    }
    ticket = control.admission.window().enter(requestBytes + 2 * parsedBytes, this);
    return !ticket.isDelayed();
  }

  /// Reserves memory for the response before the write is proposed, so that results do not pile up
  /// on the heap. While memory is plentiful it reserves an upper bound, which needs no read of the
  /// store.
  private boolean reserveExpectedResponse() {
    Admission admission = control.admission;
    if (account.hasResponse()) {
      return true;
    }
    long bound = control.responseCost(call.request(), false);
    if (!admission.isLargeResponse(bound) || account.response(this).reserveIfPlentiful(bound)) {
      return true;
    }
    long expected = control.responseCost(call.request(), true);
    if (!admission.isLargeResponse(expected) || reserve(expected, Admission.MAX_WAIT_NANOS)) {
      return true;
    }
    // A client that does not read its responses must not fill the window.
    leaveWindow(0);
    return false;
  }

  @Override
  public void chargeQuotas(AuthInfo principal) {
    quota = control.quotas.reserve(call.operation(), call.request(), principal);
  }

  @Override
  public boolean awaitsResult() {
    return ticket != null;
  }

  @Override
  public void onResult(ApplyResult result, @Nullable Proposal proposal) {
    if (result instanceof ApplyResult.Refused(EtcdException error)
        && proposal != null
        && CallErrors.isTimeout(error)) {
      control.admission.window().proposalTimedOut(proposal.proposedNanos(), error);
    }
    OpResult executed = result instanceof ApplyResult.Executed done ? done.result() : null;
    leaveWindow(
        switch (executed) {
          case OpResult.Put put -> put.revision();
          case OpResult.DeleteRange delete -> delete.revision();
          case OpResult.Nested txn -> txn.revision();
          case OpResult.Range _ -> 0;
          case null -> 0;
        });
    releaseQuota(executed);
    resultOverheadBytes = executed == null ? 0 : ResponseCost.overheadBytes(executed);
  }

  @Override
  public void onWithdrawn() {
    leaveWindow(0);
  }

  private void leaveWindow(long revision) {
    Window.Ticket held = ticket;
    ticket = null;
    if (held != null) {
      held.leave(revision);
    }
    closeIfUnused();
  }

  private void releaseQuota(@Nullable OpResult result) {
    if (quota != null) {
      quota.release(result);
      quota = null;
    }
  }

  // ---- a read -----------------------------------------------------------------------------------

  @Override
  public void execute(StoreRead request) {
    read = request;
    control.reads.execute(this, request);
  }

  /// Reserves memory for a whole response that could also be sent in chunks.
  boolean reserveIfPlentiful(int bytes) {
    boolean reserved = account.response(this).reserveIfPlentiful(bytes);
    if (!reserved) {
      account.response(this).release();
    }
    return reserved;
  }

  /// A read that has to wait for memory drops its response, and runs again when it is granted.
  void replyOrReadAgain(WireMessage response) {
    int bytes = response.serializedSize();
    responseReserved =
        !call.hasEnded() && (account.tryAddSmallResponse(bytes) || reserve(bytes, 0));
    if (responseReserved) {
      call.reply(response);
    }
  }

  // ---- the response -----------------------------------------------------------------------------

  @Override
  public ResponseMemory responseMemory() {
    if (list == null) {
      list = new ListMemory(control.admission, call, this::closeIfUnused);
    }
    return list;
  }

  @Override
  public boolean admitResponse(int bytes) {
    if (responseReserved
        || (list != null && list.shrinkTo(bytes))
        || account.tryAddSmallResponse(bytes)) {
      return true;
    }
    MemoryQueue.Outcome outcome = account.response(this).resizeBuilt(bytes);
    if (outcome == MemoryQueue.Outcome.WAITING) {
      builtBytes = bytes + resultOverheadBytes;
      account.add(builtBytes);
    } else if (outcome == MemoryQueue.Outcome.OVERFLOW) {
      call.fail(CallErrors.outcomeUnknown());
    }
    return outcome == MemoryQueue.Outcome.RESERVED;
  }

  private boolean reserve(long bytes, long maxWaitNanos) {
    if (account.response(this).reserve(bytes, maxWaitNanos)) {
      return true;
    }
    Admission admission = control.admission;
    admission.responses().shed(admission.maxWaiting(), RefusalReason.RESPONSE_MEMORY);
    return false;
  }

  @Override
  public void release() {
    releaseQuota(null);
    read = null;
    released = true;
    if (list != null) {
      list.callClosed();
    }
    closeIfUnused();
  }

  /// A write that Raft has accepted, and a query that was sent to the leader, cannot be withdrawn.
  /// They keep their call on the heap, so it stays counted until they end.
  private void closeIfUnused() {
    if (released && ticket == null && (list == null || !list.isRetained())) {
      account.close();
    }
  }

  // ---- for the limiters -------------------------------------------------------------------------

  /// A limiter grants one call after the other, and a call that goes on may free memory for the
  /// next. So the call is queued, because running it at once would nest without bound.
  @Override
  public void granted() {
    call.record().capacityGranted();
    call.loop().enqueue(this::useGrant);
  }

  private void useGrant() {
    if (call.hasEnded()) {
      return;
    }
    try {
      switch (call.stage()) {
        case ADMIT_WRITE -> call.resume();
        case EXECUTE -> execute(Objects.requireNonNull(read, "only a read waits in this stage"));
        default -> {
          account.add(-builtBytes);
          call.resume();
        }
      }
    } catch (RuntimeException e) {
      CallErrors.failCall(call, call.method(), e);
    }
  }

  @Override
  public void failed(EtcdException error) {
    call.failed(error);
  }

  @Override
  public Flow flow() {
    return Flow.of(call.user(), key());
  }

  @Override
  public ByteString key() {
    return call.hasEnded() ? ByteString.EMPTY : call.operation().key(call.request());
  }

  /// Each kind of call without a key has a share of its own.
  @Override
  public String kind() {
    return key().isEmpty() ? call.method() : "";
  }

  @Override
  public Object connection() {
    return call.connection();
  }

  @Override
  public long waitingBytes() {
    return account.bytes();
  }

  @Override
  boolean awaitsClient() {
    return call.hasEnded() && !released;
  }

  /// Ends only a call that could stay open forever: its request is missing, or it waits for a lock.
  /// The others return their memory by themselves.
  @Override
  public long shed(long bytes) {
    long held = account.bytes();
    if (call.stage() == Stage.RECEIVE) {
      call.fail(RefusalReason.OPEN_CALLS.exception());
    } else if (call.route() == Route.COMPOSED) {
      call.fail(CallErrors.outcomeUnknown());
    }
    return held - account.bytes();
  }

  /// A write is left to its result or its timeout, because it may be in the log. So is a call that
  /// has proposed an entry after its read.
  @Override
  public void endIfMemberSheds() {
    if (call.route() == Route.READ_LINEARIZABLE
        && !call.record().wasProposed()
        && (control.shedding.refuses(call.operation()) || refusesToWait())) {
      call.fail(RpcError.MEMBER_CANNOT_SERVE.exception());
    }
  }
}
