package dev.etcdj.core.pipeline;

import com.google.common.net.InetAddresses;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.status.EtcdException;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The base class of unary and streaming calls, on every transport. A call is first admitted, which
/// gives it a [Permit]. It then ends once, with a response or an error. Finally it is closed, which
/// releases all its resources.
///
/// The transport's adapter calls [#admit] when the call opens, and [#close] when the transport has
/// finished with the call.
@OwnedBy("event-loop")
public abstract sealed class CallLifecycle<P extends Permit> implements Call
    permits UnaryLifecycle, StreamLifecycle {
  public final Pipeline pipeline;
  private final CallOrigin origin;
  private @Nullable P permit;
  private @Nullable Runnable onClose;
  private @Nullable CallWaits waits;
  private String user = "";

  /// Whether the call has ended. It is set once, either by the event loop or by the worker thread
  /// that sends the response of a large read.
  private final AtomicBoolean finished = new AtomicBoolean();

  CallLifecycle(Pipeline pipeline, CallOrigin origin) {
    this.pipeline = pipeline;
    this.origin = origin;
  }

  /// Acquires the call's permit from the [OverloadPolicy].
  ///
  /// @return false if the policy refused the call. The error has then been sent to the client
  public final boolean admit() {
    try {
      permit = acquirePermit(pipeline.policy());
      return true;
    } catch (EtcdException refusal) {
      fail(refusal);
      return false;
    }
  }

  /// Admits the call with a permit that was already acquired. This is for nested calls, which the
  /// server makes on behalf of another call, such as the transactions of a `Lock` request.
  public final void admit(P acquired) {
    permit = acquired;
  }

  abstract P acquirePermit(OverloadPolicy policy);

  final boolean wasAdmitted() {
    return permit != null;
  }

  /// The permit of a call that was admitted.
  public final P permit() {
    return Objects.requireNonNull(permit, "the call was not admitted");
  }

  /// Checks the [Preconditions], and ends the call if a check fails.
  ///
  /// @return false if a check has failed, or if the call had already ended
  final boolean passesPreconditions() {
    try {
      if (!hasEnded()) {
        pipeline.checkPreconditions(this);
      }
    } catch (EtcdException refusal) {
      fail(refusal);
    }
    return !hasEnded();
  }

  public abstract Operation<?> operation();

  /// The full method name, such as `etcdserverpb.KV/Put`.
  public final String method() {
    return operation().name();
  }

  /// Whether the call belongs to the service `etcdjpb.Inspect`.
  public final boolean isInspection() {
    return operation().isInspection();
  }

  final void setAuthenticatedUser(String name) {
    user = name;
  }

  /// The name of the authenticated user; empty until the caller is authenticated. A thread other
  /// than the event loop may see an older value.
  public final String authenticatedUser() {
    return user;
  }

  /// The name of the authenticated user if there is one, and otherwise the common name in the
  /// client's certificate. Empty if there is neither.
  public final String user() {
    return user.isEmpty() ? Objects.requireNonNullElse(caller().certificateName(), "") : user;
  }

  /// The client's IP address and port. A client without an IP address, such as one on a Unix
  /// socket, is shown as `@`, as in etcd's log.
  public final String address() {
    if (!(caller().peer() instanceof InetSocketAddress peer)) {
      return "@";
    }
    return peer.isUnresolved()
        ? peer.getHostString() + ":" + peer.getPort()
        : InetAddresses.toUriString(peer.getAddress()) + ":" + peer.getPort();
  }

  /// Releases the call's resources. The transport's adapter calls this after the last byte was
  /// sent, or when the client has left. Idempotent.
  public final void close() {
    var _ = finish();
    release();
    releasePermit();
  }

  final void releasePermit() {
    if (permit != null) {
      permit.release();
    }
  }

  /// Releases the state that the subclass holds, such as a pending proposal or the stream's
  /// handler, and calls [#runCloseActions]. Idempotent.
  abstract void release();

  final void runCloseActions() {
    if (waits != null) {
      waits.abandon();
    }
    Runnable actions = onClose;
    onClose = null;
    if (actions != null) {
      actions.run();
    }
  }

  /// Marks the call as ended. Thread-safe.
  ///
  /// @return true only the first time. Only the thread that gets true may send the call's response
  ///     or final status
  final boolean finish() {
    return !finished.get() && finished.compareAndSet(false, true);
  }

  /// Ends the call with an error, because its operation threw the exception `cause`.
  final void onException(RuntimeException cause) {
    CallErrors.failCall(this, operation().name(), cause);
  }

  @Override
  public final void failed(EtcdException error) {
    loop().execute(() -> fail(error));
  }

  @Override
  public final boolean hasEnded() {
    return finished.get();
  }

  @Override
  public final void onClose(Runnable action) {
    Runnable earlier = onClose;
    onClose =
        earlier == null
            ? action
            : () -> {
              earlier.run();
              action.run();
            };
  }

  @Override
  public final <T> Consumer<T> whileOpen(Consumer<T> callback) {
    if (hasEnded()) {
      return _ -> {};
    }
    if (waits == null) {
      waits = new CallWaits();
    }
    return waits.add(callback);
  }

  @Override
  public final Caller caller() {
    return origin.caller();
  }

  @Override
  public final int tokenBytes() {
    return origin.tokenBytes();
  }

  @Override
  public final boolean claimsToInspect() {
    return origin.claimsToInspect();
  }

  @Override
  public final boolean requiresLeader() {
    return origin.requiresLeader();
  }

  @Override
  public final byte @Nullable [] clientApiVersion() {
    return origin.clientApiVersion();
  }

  @Override
  public final Object connection() {
    return origin.connection();
  }

  @Override
  public final long sendProgress() {
    return origin.sendProgress();
  }

  @Override
  public final void disconnect() {
    origin.disconnect();
  }

  @Override
  public final CallExecutor loop() {
    return origin.loop();
  }
}
