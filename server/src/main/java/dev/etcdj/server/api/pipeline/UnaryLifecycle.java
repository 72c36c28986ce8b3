package dev.etcdj.server.api.pipeline;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.propose.Proposal;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.Flow;
import dev.etcdj.server.admission.Window;
import dev.etcdj.server.transport.call.RequestBudget;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A unary call from its admission to its last byte, on every transport. It is also the callback of
/// whatever the call waits for, and brings the call back to its loop.
///
/// Invariant: once a proposal of the call was applied, the call ends with its response or with an
/// error that leaves the outcome unknown, never with one that tells the client to try again.
@OwnedBy("event-loop")
public final class UnaryLifecycle<Q extends MessageLite> extends CallLifecycle
    implements UnaryCall<Q>, Window.Write {
  /// How far the call has come. It may end in any stage.
  private sealed interface Stage {}

  private enum Step implements Stage {
    /// The request has not arrived yet.
    RECEIVING,
    /// The request is in the pipeline, and has changed nothing that the call knows of.
    SERVING,
    /// A proposal of the call was applied.
    APPLIED
  }

  /// A response that cannot be built again waits for memory, in the heap.
  private record Responding(WireMessage response, Stage before) implements Stage {}

  final UnaryOperation<Q> operation;
  private final UnaryTransport transport;
  private final RequestRecord record = new RequestRecord(this);
  private @Nullable Q request;
  private byte @Nullable [] requestBytes;
  private @Nullable Proposal proposal;
  private Stage stage = Step.RECEIVING;

  /// The heap of the parsed request beside its bytes.
  private long parsedBytes;

  /// From when the call asks for the window until its proposal has an outcome.
  private Window.@Nullable Ticket ticket;

  private QuotaCheck.@Nullable Reservation quota;

  public UnaryLifecycle(
      Pipeline pipeline, UnaryOperation<Q> operation, CallOrigin origin, UnaryTransport transport) {
    super(pipeline, operation, origin);
    this.operation = operation;
    this.transport = transport;
  }

  /// The request of an admitted call has arrived.
  ///
  /// @param bytes what it was parsed from; null if it did not arrive as protobuf
  public void onRequest(Q received, byte @Nullable [] bytes) {
    if (!hasEnded() && pipeline.checkPreconditions(operation, this)) {
      start(received, bytes);
    }
  }

  /// Serves a request whose preconditions hold.
  public void start(Q received, byte @Nullable [] bytes) {
    stage = Step.SERVING;
    request = received;
    requestBytes = bytes;
    try {
      int size = bytes == null ? received.getSerializedSize() : bytes.length;
      record.received(received, size, operation.route(received));
      pipeline.start(this);
    } catch (RuntimeException e) {
      thrown(e);
    }
    if (hasEnded()) {
      // The transport may need a while to send a refusal, and in a flood the requests would fill
      // the heap meanwhile.
      request = null;
      requestBytes = null;
    }
  }

  public UnaryTransport transport() {
    return transport;
  }

  /// Whether a proposal of this call was applied.
  public boolean isApplied() {
    return (stage instanceof Responding waiting ? waiting.before() : stage) == Step.APPLIED;
  }

  public RequestRecord record() {
    return record;
  }

  void holdUntilApplied(QuotaCheck.@Nullable Reservation reserved) {
    quota = reserved;
  }

  private void releaseQuota(@Nullable ApplyResult outcome) {
    if (quota != null) {
      quota.release(outcome instanceof ApplyResult.Executed done ? done.result() : null);
      quota = null;
    }
  }

  @Override
  void release() {
    releaseQuota(null);
    if (ticket == null && proposal != null) {
      proposal.cancel();
      proposal = null;
    } else if (proposal == null || proposal.abandon()) {
      // An entry that raft has stays in the window, or a client that cancels would have no bound.
      leaveWindow(0);
    }
    // While the entry is under way, the record waits for its outcome.
    if (ticket == null) {
      record.closed();
    }
    dropResponse();
    runCloseActions();
  }

  private void dropResponse() {
    if (stage instanceof Responding waiting) {
      stage = waiting.before();
      account().add(-waiting.response().serializedSize());
    }
  }

  /// Counts the request. The transport has reserved what lies beyond its first window.
  void holdRequest() {
    parsedBytes = operation.heapCost(request());
    if (!account().tryAdd(Math.min(requestSize(), RequestBudget.WINDOW_BYTES) + parsedBytes)) {
      throw RefusalReason.REQUEST_MEMORY.exception();
    }
  }

  @Override
  boolean awaitsClient() {
    return hasEnded();
  }

  /// Only a call that could stay open for good is ended: its request is missing, or it waits for a
  /// lock. The others give their memory back by themselves.
  @Override
  public long shed(long bytes) {
    long held = account().bytes();
    if (stage == Step.RECEIVING) {
      fail(RefusalReason.OPEN_CALLS.exception());
    } else if (request != null && operation.route(request) == UnaryOperation.Route.COMPOSED) {
      fail(CallErrors.outcomeUnknown());
    }
    return held - account().bytes();
  }

  /// A write is left to its outcome or its timeout, because it may be in the log. So is a call that
  /// has proposed an entry after its read.
  @Override
  public void endIfMemberSheds() {
    ClientShedding shedding = pipeline.shedding();
    if (request != null
        && !record.wasProposed()
        && operation.route(request) == UnaryOperation.Route.READ_LINEARIZABLE
        && (shedding.refuses(operation) || shedding.refusesToWait(this))) {
      fail(RpcError.MEMBER_CANNOT_SERVE.exception());
    }
  }

  // ---- for the operation ------------------------------------------------------------------------

  @Override
  public Q request() {
    return Objects.requireNonNull(request, "the call has no request");
  }

  @Override
  public byte[] requestBytes() {
    return requestBytes != null ? requestBytes : request().toByteArray();
  }

  @Override
  public void waitsFor(Proposal pending) {
    proposal = pending;
    record.proposed(pending.proposedNanos());
  }

  @Override
  public void markApplied() {
    stage = Step.APPLIED;
    proposal = null;
  }

  @Override
  public void fail(EtcdException why) {
    if (finish()) {
      // An error needs no flow-control window, and in a flood the errors that wait for a flush
      // would fill the pool.
      closeAccount();
      boolean misleading = isApplied() && CallErrors.meansNothingHappened(why);
      EtcdException sent =
          misleading ? CallErrors.outcomeUnknown() : pipeline.admission().record(why);
      record.end(sent);
      transport.sendError(sent);
    }
  }

  // ---- the window -------------------------------------------------------------------------------

  boolean needsWindow() {
    return pipeline.admission().needsWindow(account(), operation.revokesLease());
  }

  /// @return false if the call has to wait; it then resumes in the pipeline
  boolean enterWindow() {
    if (ticket != null || !needsWindow()) {
      return true;
    }
    ticket = pipeline.admission().window().enter(requestSize() + 2 * parsedBytes, this);
    return !ticket.isDelayed();
  }

  private int requestSize() {
    return requestBytes != null ? requestBytes.length : request().getSerializedSize();
  }

  @Override
  public long waitingBytes() {
    return account().bytes();
  }

  private void leaveWindow(long revision) {
    Window.Ticket held = ticket;
    ticket = null;
    if (held != null) {
      held.leave(revision);
    }
  }

  private static long revisionOf(OpResult result) {
    return switch (result) {
      case OpResult.Put put -> put.revision();
      case OpResult.DeleteRange delete -> delete.revision();
      case OpResult.Nested txn -> txn.revision();
      case OpResult.Range _ -> 0;
    };
  }

  @Override
  public Flow flow() {
    return Flow.of(user(), key());
  }

  @Override
  public ByteString key() {
    return operation.key(request());
  }

  /// Each kind of call without a key has a share of its own.
  @Override
  public String kind() {
    return key().isEmpty() ? operation.name() : "";
  }

  // ---- the response -----------------------------------------------------------------------------

  /// Reserves memory for the response of a write before it is proposed, so that results do not pile
  /// up in the heap. While memory is plentiful an upper bound is reserved, which needs no read of
  /// the store.
  ///
  /// @return false if the call has to wait; it then resumes in the pipeline
  boolean reserveResponse() {
    Admission admission = pipeline.admission();
    if (account().hasResponse()) {
      return true;
    }
    long bound = operation.responseCost(request(), false);
    if (!admission.isLargeResponse(bound) || account().response(this).reserveIfPlentiful(bound)) {
      return true;
    }
    long expected = operation.responseCost(request(), true);
    if (!admission.isLargeResponse(expected) || reserve(expected, Admission.MAX_WAIT_NANOS)) {
      return true;
    }
    // A client that does not read its responses must not fill the window.
    leaveWindow(0);
    return false;
  }

  private boolean reserve(long bytes, long maxWaitNanos) {
    if (account().response(this).reserve(bytes, maxWaitNanos)) {
      return true;
    }
    Admission admission = pipeline.admission();
    admission.responses().shed(admission.maxWaiting(), RefusalReason.RESPONSE_MEMORY);
    return false;
  }

  @Override
  public boolean reserveIfPlentiful(int bytes) {
    boolean reserved = account().response(this).reserveIfPlentiful(bytes);
    if (!reserved) {
      account().response(this).release();
    }
    return reserved;
  }

  @Override
  public void reply(WireMessage response) {
    if (hasEnded()) {
      return;
    }
    int bytes = response.serializedSize();
    if (bytes == Integer.MAX_VALUE) {
      fail(CallErrors.responseTooLarge());
    } else if (account().tryAddSmallResponse(bytes)) {
      send(response);
    } else if (!isApplied() && operation.isRepeatable(request())) {
      // A read that has to wait drops its response, and reads again when there is room.
      if (reserve(bytes, 0)) {
        send(response);
      }
    } else {
      replyWhenThereIsRoom(response, bytes);
    }
  }

  private void replyWhenThereIsRoom(WireMessage response, int bytes) {
    switch (account().response(this).resizeBuilt(bytes)) {
      case RESERVED -> send(response);
      case WAITING -> awaitMemory(response);
      case OVERFLOW -> fail(CallErrors.outcomeUnknown());
    }
  }

  private void awaitMemory(WireMessage response) {
    stage = new Responding(response, stage);
    account().add(response.serializedSize());
  }

  private void send(WireMessage response) {
    dropResponse();
    if (finish()) {
      record.responded(response);
      record.end(null);
      write(response, false);
    }
  }

  /// Hands over the response of a call that has just finished. Any thread.
  private void write(WireMessage response, boolean paced) {
    try {
      if (paced) {
        transport.sendPaced(response);
      } else {
        transport.sendResponse(response);
      }
    } catch (RuntimeException e) {
      EtcdException why = CallErrors.of(operation.name(), e);
      loop().execute(() -> transport.sendError(why));
    }
  }

  @Override
  public void replyHere(WireMessage response, boolean paced) {
    if (response.serializedSize() == Integer.MAX_VALUE) {
      failed(CallErrors.responseTooLarge());
    } else if (finish()) {
      record.executed();
      record.responded(response);
      write(response, paced);
    }
  }

  @Override
  public boolean canPace() {
    return transport.canPace();
  }

  // ---- from other threads -----------------------------------------------------------------------

  @Override
  public void done(ApplyResult outcome) {
    record.decided(outcome);
    loop().execute(() -> decided(outcome));
  }

  /// A limiter calls this for one call after the other, and a call that goes on may release memory
  /// for the next: run at once, they would nest without bound.
  @Override
  public void granted() {
    record.admitted();
    loop().enqueue(this::resume);
  }

  @Override
  public void ready() {
    record.readIndexReached();
    loop().execute(this::resume);
  }

  @Override
  public void failed(EtcdException why) {
    loop().execute(() -> fail(why));
  }

  private void decided(ApplyResult outcome) {
    if (outcome instanceof ApplyResult.Refused(EtcdException why)
        && proposal != null
        && CallErrors.isTimeout(why)) {
      pipeline.admission().window().proposalTimedOut(proposal.proposedNanos(), why);
    }
    leaveWindow(outcome instanceof ApplyResult.Executed done ? revisionOf(done.result()) : 0);
    releaseQuota(outcome);
    try {
      if (hasEnded()) {
        record.closed();
      } else if (outcome instanceof ApplyResult.Refused refused) {
        fail(refused.error());
      } else {
        markApplied();
        operation.applied(this, outcome);
      }
    } catch (RuntimeException e) {
      thrown(e);
    }
  }

  /// Goes on after a wait for the read index, a token, the window or memory.
  private void resume() {
    releaseQuota(null);
    if (hasEnded()) {
      return;
    }
    try {
      if (stage instanceof Responding waiting) {
        send(waiting.response());
      } else {
        pipeline.resume(this);
      }
    } catch (RuntimeException e) {
      thrown(e);
    }
  }
}
