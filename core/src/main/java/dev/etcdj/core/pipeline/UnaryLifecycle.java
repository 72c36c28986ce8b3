package dev.etcdj.core.pipeline;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.propose.Proposal;
import dev.etcdj.core.pipeline.UnaryOperation.Route;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.auth.AuthState;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The state of a unary call, on every transport. The [Pipeline] moves the call through its
/// [Stage]s, and [#end] sends the response or the error. This object is also the callback for the
/// call's proposal or read index, and waits through [#whileOpen] for what it cannot withdraw.
///
/// Invariant: once a proposal of the call was applied, the client never gets an error that tells it
/// to retry, because a retry would repeat the write. Such an error is replaced by
/// [CallErrors#outcomeUnknown].
@OwnedBy("event-loop")
public final class UnaryLifecycle<Q extends MessageLite> extends CallLifecycle<UnaryPermit>
    implements UnaryCall<Q> {
  private sealed interface Outcome {}

  private record Response(WireMessage message) implements Outcome {}

  /// The response of a large read. A worker thread writes it, not the event loop.
  private record LargeResponse(WireMessage message, boolean paced) implements Outcome {}

  private record Failure(EtcdException error) implements Outcome {}

  private final UnaryOperation<Q> operation;
  private final UnaryTransport transport;
  private final RequestRecord record = new RequestRecord(this);
  private Stage stage = Stage.RECEIVE;
  private Route route = Route.READ_SERIALIZABLE;
  private boolean applied;

  private @Nullable Q request;
  private int requestSize;
  private AuthInfo principal = AuthInfo.NONE;

  /// The users and roles that `principal` was checked against.
  private @Nullable AuthState authorizedBy;

  private @Nullable Proposal proposal;
  private @Nullable WireMessage response;

  public UnaryLifecycle(
      Pipeline pipeline, UnaryOperation<Q> operation, CallOrigin origin, UnaryTransport transport) {
    super(pipeline, origin);
    this.operation = operation;
    this.transport = transport;
  }

  @Override
  UnaryPermit acquirePermit(OverloadPolicy policy) {
    return policy.acquire(this);
  }

  /// Checks the preconditions and serves the request of an admitted call.
  ///
  /// @param bytes the serialized request; null if it did not arrive as protobuf
  public void onRequest(Q received, byte @Nullable [] bytes) {
    if (passesPreconditions()) {
      start(received, bytes);
    }
  }

  /// Serves a request without checking the preconditions. Nested calls, which the server makes on
  /// behalf of another call, start here.
  public void start(Q received, byte @Nullable [] bytes) {
    request = received;
    requestSize = bytes != null ? bytes.length : received.getSerializedSize();
    try {
      route = operation.route(received);
      record.received(received, requestSize(), route);
      pipeline.validate(this);
    } catch (RuntimeException e) {
      onException(e);
    }
  }

  void enter(Stage next) {
    if (next.compareTo(stage) <= 0) {
      throw new IllegalStateException("a call cannot go from stage " + stage + " to " + next);
    }
    stage = next;
  }

  void setPrincipal(AuthInfo authorized, AuthState auth) {
    principal = authorized;
    authorizedBy = auth;
  }

  @Override
  public AuthInfo principal() {
    Access access = pipeline.access();
    if (access.hasChangedSince(authorizedBy)) {
      AuthState auth = access.authState();
      AuthInfo current = access.authenticateNow(operation, this);
      access.authorize(current, operation, request());
      setPrincipal(current, auth);
    }
    return principal;
  }

  @Override
  public void read(StoreRead read) {
    permit().execute(read);
  }

  @Override
  public ResponseMemory responseMemory() {
    return permit().responseMemory();
  }

  @Override
  public void trackProposal(Proposal pending) {
    proposal = pending;
    record.proposed(pending.proposedNanos());
  }

  // ---- callbacks that end a wait ----------------------------------------------------------------

  /// Called on any thread when this member has applied the read index, or the entry that created
  /// the caller's token. The call continues on its event loop.
  @Override
  public void ready() {
    record.readIndexReached();
    loop().execute(this::resume);
  }

  /// Continues a call after a wait: for the read index, for the entry that created the caller's
  /// token, or for the permit to admit the write or the response. Must be called on the event loop.
  public void resume() {
    try {
      if (!hasEnded()) {
        pipeline.resume(this);
      }
    } catch (RuntimeException e) {
      onException(e);
    }
  }

  /// Receives the result of the call's proposal, and continues the call on its event loop. The
  /// apply loop calls this if the entry was applied. If the proposal failed, the thread that
  /// detected the failure calls this.
  @Override
  public void onProposalResult(ApplyResult result) {
    record.resultReceived(result);
    loop().execute(() -> onResult(result));
  }

  private void onResult(ApplyResult result) {
    permit().onResult(result, proposal);
    try {
      if (hasEnded()) {
        record.closed();
      } else if (result instanceof ApplyResult.Refused refused) {
        fail(refused.error());
      } else {
        markApplied();
        operation.onApplied(this, result);
      }
    } catch (RuntimeException e) {
      onException(e);
    }
  }

  @Override
  public void markApplied() {
    applied = true;
    proposal = null;
  }

  // ---- the end of the call ----------------------------------------------------------------------

  @Override
  public void reply(WireMessage message) {
    if (hasEnded()) {
      return;
    }
    enter(Stage.RESPOND);
    response = message;
    int bytes = message.serializedSize();
    if (bytes == Integer.MAX_VALUE) {
      fail(CallErrors.responseTooLarge());
    } else if (permit().admitResponse(bytes)) {
      sendResponse();
    }
  }

  void sendResponse() {
    WireMessage message = Objects.requireNonNull(response, "the call has no response");
    response = null;
    end(new Response(message));
  }

  @Override
  public void replyFromWorker(WireMessage message, boolean paced) {
    if (message.serializedSize() == Integer.MAX_VALUE) {
      failed(CallErrors.responseTooLarge());
    } else {
      end(new LargeResponse(message, paced));
    }
  }

  @Override
  public void fail(EtcdException error) {
    end(new Failure(error));
  }

  /// Ends the call by sending `outcome` to the client. Does nothing if the call has already ended.
  private void end(Outcome outcome) {
    if (!finish()) {
      return;
    }
    switch (outcome) {
      case Response(WireMessage message) -> {
        record.responded(message);
        record.end(null);
        write(message, false);
      }
      case LargeResponse(WireMessage message, boolean paced) -> {
        // This is a worker thread, and only the event loop may notify the observer. So record.end()
        // is not called here; the event loop ends the record when it closes the call.
        record.executed();
        record.responded(message);
        write(message, paced);
      }
      case Failure(EtcdException error) -> {
        // Release the permit before the error is sent. Under overload, refused calls would
        // otherwise hold all permits while their errors wait for a flush.
        releasePermit();
        boolean misleading = applied && CallErrors.isSafeToRetry(error);
        EtcdException sent =
            misleading ? CallErrors.outcomeUnknown() : pipeline.policy().onError(error);
        record.end(sent);
        transport.sendError(sent);
        // The error may wait for a client that does not read, and no permit pays for that time.
        release();
      }
    }
  }

  private void write(WireMessage message, boolean paced) {
    try {
      if (paced) {
        transport.sendPaced(message);
      } else {
        transport.sendResponse(message);
      }
    } catch (RuntimeException e) {
      EtcdException error = CallErrors.of(operation.name(), e);
      loop().execute(() -> transport.sendError(error));
    }
  }

  @Override
  void release() {
    boolean awaitsResult = wasAdmitted() && permit().awaitsResult();
    if (awaitsResult && (proposal == null || proposal.abandon())) {
      permit().onWithdrawn();
      awaitsResult = false;
    } else if (!awaitsResult && proposal != null) {
      proposal.cancel();
      proposal = null;
    }
    // If the result of the proposal is still pending, onResult ends the record later.
    if (!awaitsResult) {
      record.closed();
    }
    request = null;
    response = null;
    runCloseActions();
  }

  // ---- accessors --------------------------------------------------------------------------------

  @Override
  public UnaryOperation<Q> operation() {
    return operation;
  }

  public Stage stage() {
    return stage;
  }

  /// The path that the request takes through the pipeline. It is known only after the request has
  /// arrived, that is, after the stage `RECEIVE`.
  public Route route() {
    return route;
  }

  @Override
  public Q request() {
    return Objects.requireNonNull(request, "the call has no request");
  }

  int requestSize() {
    return requestSize;
  }

  /// Whether a proposal of this call was applied.
  public boolean isApplied() {
    return applied;
  }

  @Override
  public boolean canPace() {
    return transport.canPace();
  }

  public UnaryTransport transport() {
    return transport;
  }

  public RequestRecord record() {
    return record;
  }
}
