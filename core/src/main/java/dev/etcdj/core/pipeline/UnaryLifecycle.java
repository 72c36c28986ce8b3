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

/// The state of a unary call, on every transport. The [Pipeline] moves it through its [Stage]s, and
/// it ends in [#end]. It is also the callback of whatever it waits for, so a wait allocates
/// nothing.
///
/// Invariant: once a proposal of the call was applied, the call ends with its response or with an
/// error that leaves the outcome unknown, never with one that tells the client to retry.
@OwnedBy("event-loop")
public final class UnaryLifecycle<Q extends MessageLite> extends CallLifecycle<UnaryPermit>
    implements UnaryCall<Q> {
  private sealed interface Outcome {}

  private record Response(WireMessage message) implements Outcome {}

  /// A response that a thread other than the event loop writes.
  private record LargeResponse(WireMessage message, boolean paced) implements Outcome {}

  private record Failure(EtcdException error) implements Outcome {}

  private final UnaryOperation<Q> operation;
  private final UnaryTransport transport;
  private final RequestRecord record = new RequestRecord(this);
  private Stage stage = Stage.RECEIVE;
  private Route route = Route.READ_SERIALIZABLE;
  private boolean applied;

  private @Nullable Q request;
  private byte @Nullable [] requestBytes;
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

  /// Serves a request without checking the preconditions, as a nested call does.
  public void start(Q received, byte @Nullable [] bytes) {
    request = received;
    requestBytes = bytes;
    try {
      route = operation.route(received);
      record.received(received, requestSize(), route);
      pipeline.validate(this);
    } catch (RuntimeException e) {
      onException(e);
    }
    if (hasEnded()) {
      // Under overload, refused requests would fill the heap while their errors wait to be sent.
      request = null;
      requestBytes = null;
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

  /// Continues a call that has waited for its permit, its token or the read index. Must be called
  /// on the event loop.
  public void resume() {
    try {
      if (!hasEnded()) {
        pipeline.resume(this);
      }
    } catch (RuntimeException e) {
      onException(e);
    }
  }

  /// Receives the result of the call's proposal: on the apply loop if the entry was applied, and
  /// otherwise on the thread that detected the failure. The call continues on its event loop.
  @Override
  public void done(ApplyResult result) {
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

  /// Sends the first outcome that the call gets, and ignores later ones.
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
        // Only the event loop may notify the observer, and it does so when the call is closed.
        record.executed();
        record.responded(message);
        write(message, paced);
      }
      case Failure(EtcdException error) -> {
        // Under overload, errors that wait for a flush would otherwise hold all permits.
        releasePermit();
        boolean misleading = applied && CallErrors.isSafeToRetry(error);
        EtcdException sent =
            misleading ? CallErrors.outcomeUnknown() : pipeline.policy().onError(error);
        record.end(sent);
        transport.sendError(sent);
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
    // If Raft still has the write, onResult ends the record later.
    if (!awaitsResult) {
      record.closed();
    }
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

  /// The request's route. It is valid after the stage `RECEIVE`.
  public Route route() {
    return route;
  }

  @Override
  public Q request() {
    return Objects.requireNonNull(request, "the call has no request");
  }

  @Override
  public byte[] requestBytes() {
    return requestBytes != null ? requestBytes : request().toByteArray();
  }

  int requestSize() {
    return requestBytes != null ? requestBytes.length : request().getSerializedSize();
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
