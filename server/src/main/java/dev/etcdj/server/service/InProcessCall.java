package dev.etcdj.server.service;

import com.google.protobuf.MessageLite;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.propose.Proposal;
import dev.etcdj.server.state.ApplyResult;
import dev.etcdj.server.wire.WireMessage;
import org.jspecify.annotations.Nullable;

/// A unary call that is made inside the member: for a request that came in by HTTP, or on behalf of
/// a call that needs several others. Lives where its origin lives.
public final class InProcessCall<Q extends MessageLite> implements UnaryCall<Q>, Runnable {
  /// Whoever made the call. Told of one outcome.
  public interface Outcome {
    /// The reply, which is valid during this call only. On the call's loop, but for a long one that
    /// is written by the thread that has read it.
    void replied(WireMessage message);

    /// The error. On the call's loop.
    void refused(EtcdException why);
  }

  private final Pipeline pipeline;
  private final UnaryOperation<Q> operation;
  private final Q request;
  private final CallOrigin origin;
  private final Outcome outcome;
  private @Nullable Proposal proposal;
  private @Nullable Runnable onClose;
  private boolean answered;
  private boolean ended;

  // What other threads bring; handed over by the loop's queue, one at a time.
  private @Nullable ApplyResult result;
  private @Nullable EtcdException error;

  public InProcessCall(
      Pipeline pipeline,
      UnaryOperation<Q> operation,
      Q request,
      CallOrigin origin,
      Outcome outcome) {
    this.pipeline = pipeline;
    this.operation = operation;
    this.request = request;
    this.origin = origin;
    this.outcome = outcome;
  }

  /// Makes the call. On its loop.
  public void start() {
    pipeline.start(operation, this);
  }

  /// Whoever made the call does not wait any more, or has done with the answer. On the call's loop;
  /// the second time does nothing.
  public void end() {
    if (ended) {
      return;
    }
    ended = true;
    if (!answered && proposal != null) {
      proposal.cancel();
    }
    Runnable action = onClose;
    onClose = null;
    if (action != null) {
      action.run();
    }
  }

  // ---- for the operation ------------------------------------------------------------------------

  @Override
  public Q request() {
    return request;
  }

  @Override
  public byte[] requestBytes() {
    return request.toByteArray();
  }

  @Override
  public Caller caller() {
    return origin.caller();
  }

  @Override
  public boolean requiresLeader() {
    return origin.requiresLeader();
  }

  @Override
  public byte @Nullable [] clientApiVersion() {
    return origin.clientApiVersion();
  }

  @Override
  public void disconnect() {
    origin.disconnect();
  }

  @Override
  public Object connection() {
    return origin.connection();
  }

  @Override
  public CallExecutor loop() {
    return origin.loop();
  }

  @Override
  public boolean hasEnded() {
    return answered || ended;
  }

  @Override
  public void waitsFor(Proposal waiter) {
    proposal = waiter;
  }

  @Override
  public void onClose(Runnable action) {
    onClose = Call.inTurn(onClose, action);
  }

  @Override
  public void reply(WireMessage message) {
    if (!hasEnded()) {
      answered = true;
      outcome.replied(message);
    }
  }

  @Override
  public void replyHere(WireMessage message) {
    outcome.replied(message);
  }

  @Override
  public void fail(EtcdException why) {
    if (!hasEnded()) {
      answered = true;
      outcome.refused(why);
    }
  }

  // ---- from other threads -----------------------------------------------------------------------

  @Override
  public void done(ApplyResult applied) {
    result = applied;
    loop().execute(this);
  }

  @Override
  public void ready() {
    loop().execute(this);
  }

  @Override
  public void failed(EtcdException why) {
    error = why;
    loop().execute(this);
  }

  @Override
  public void run() {
    if (hasEnded()) {
      return;
    }
    ApplyResult applied = result;
    EtcdException why = error;
    result = null;
    if (why != null) {
      fail(why);
    } else if (applied != null) {
      pipeline.applied(operation, this, applied);
    } else {
      pipeline.resume(operation, this);
    }
  }
}
