package dev.etcdj.client.internal;

import com.google.protobuf.MessageLite;
import dev.etcdj.client.transport.CallObserver;
import dev.etcdj.client.transport.CallSettings;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Sends calls with one set of [CallSettings].
/// Thread: safe.
public final class Calls {
  static final CallOptions.Key<Boolean> REQUIRE_LEADER =
      CallOptions.Key.createWithDefault("require-leader", false);

  /// How often in a row a call gets a new token before it gives up.
  public static final int MAX_RENEWALS = 3;

  /// The limit where the caller does not want to wait, or where more attempts add to an overload.
  private static final int FEW_ATTEMPTS = 5;

  private static final CompletableFuture<Void> NO_LOGIN = CompletableFuture.completedFuture(null);

  private final Transport transport;
  private final Channel channel;
  private final CallSettings settings;
  private final boolean needsLeader;

  Calls(Transport transport, Channel channel, CallSettings settings, boolean needsLeader) {
    this.needsLeader = needsLeader;
    this.channel = channel;
    this.transport = transport;
    this.settings = settings;
  }

  /// The connections underneath.
  public Transport transport() {
    return transport;
  }

  /// The settings in force.
  public CallSettings settings() {
    return settings;
  }

  /// The same calls with other settings.
  public Calls with(CallSettings changed) {
    return new Calls(transport, channel, changed, needsLeader);
  }

  /// The same calls, passing through `interceptor` first.
  public Calls through(ClientInterceptor interceptor) {
    return new Calls(
        transport, ClientInterceptors.intercept(channel, interceptor), settings, needsLeader);
  }

  /// Returns the same calls for requests that cannot succeed without a leader. A member without a
  /// leader is asked to refuse them. If it held a write, its own timeout would end the wait, and
  /// with an unknown outcome.
  public Calls needingLeader() {
    return new Calls(transport, channel, settings, true);
  }

  /// Makes the next calls prefer other members to the one that serves `stream`.
  public static void avoidMemberOf(ClientCall<?, ?> stream) {
    if (stream instanceof RoutedCall<?, ?> routed) {
      routed.avoidMember();
    }
  }

  /// What a stream must wait for before it starts: the client's login, if it has a user. The future
  /// is shared and must not be cancelled.
  public CompletableFuture<Void> login() {
    PasswordLogin login = transport.login();
    return login == null ? NO_LOGIN : login.current();
  }

  /// Drops the token of the login `used` if `error` says that it is no longer valid.
  ///
  /// @return whether the call may succeed after another [#login]
  public boolean expireLogin(CompletableFuture<Void> used, String error) {
    PasswordLogin login = transport.login();
    return login != null && login.expire(used, error);
  }

  /// Runs `call` after the login. It runs it again if the member rejected the token or refused the
  /// call, until the timeout passes or the returned future is cancelled.
  public <T> CompletableFuture<T> loggedIn(Supplier<CompletableFuture<T>> call) {
    CompletableFuture<T> result = new CompletableFuture<>();
    attempt(call, result, deadline(), 1, MAX_RENEWALS);
    return result;
  }

  private <T> void attempt(
      Supplier<CompletableFuture<T>> call,
      CompletableFuture<T> result,
      @Nullable Deadline deadline,
      int attempt,
      int renewals) {
    if (result.isDone()) {
      return;
    }
    CompletableFuture<Void> login = login();
    var unused =
        login
            .thenCompose(ignored -> call.get())
            .whenComplete(
                (value, failure) -> {
                  if (failure == null) {
                    result.complete(value);
                    return;
                  }
                  EtcdException error = Errors.of(failure);
                  boolean loginTimedOut =
                      login.isCompletedExceptionally()
                          && error.code() == RpcError.Code.DEADLINE_EXCEEDED;
                  if (renewals > 0 && expireLogin(login, error.text())) {
                    attempt(call, result, deadline, attempt, renewals - 1);
                  } else if (!loginTimedOut && !retriesRefusal(error, attempt)) {
                    result.completeExceptionally(failure);
                  } else if (deadline != null && deadline.isExpired()) {
                    result.completeExceptionally(RetriableCall.timedOutAfter(error));
                  } else {
                    transport.refused();
                    var unusedTimer =
                        transport
                            .scheduler()
                            .schedule(
                                () -> attempt(call, result, deadline, attempt + 1, renewals),
                                RetriableCall.pauseMillis(attempt),
                                TimeUnit.MILLISECONDS);
                  }
                });
  }

  /// Returns whether `error` proves that nothing happened, and another attempt is worthwhile.
  boolean retriesRefusal(EtcdException error, int attempts) {
    if (!Errors.isMemberRefusal(error)) {
      return false;
    }
    if (Errors.is(error, RpcError.NOT_SUPPORTED_FOR_LEARNER)) {
      return transport.hasAlternatives();
    }
    if (Errors.is(error, RpcError.NO_LEADER) && settings.requireLeader()) {
      return transport.hasAlternatives() && attempts < FEW_ATTEMPTS;
    }
    return !Errors.is(error, RpcError.REQUEST_TOO_MANY_REQUESTS) || attempts < FEW_ATTEMPTS;
  }

  /// Sends a request that takes effect at most once. Only a call that names [Retry#READ] is
  /// repeated after it may have arrived.
  public <Q extends MessageLite, R, T> CompletableFuture<T> unary(
      MethodDescriptor<Q, R> method, Q request, Function<R, T> convert) {
    return unary(method, request, Retry.WRITE, convert);
  }

  /// Sends `request`, again as `retry` allows until the deadline, and converts the answer.
  ///
  /// @return completes on an event loop, exceptionally with [EtcdException]; cancelling it cancels
  ///     the call
  public <Q extends MessageLite, R, T> CompletableFuture<T> unary(
      MethodDescriptor<Q, R> method, Q request, Retry retry, Function<R, T> convert) {
    EtcdException tooLarge = checkSize(request);
    if (tooLarge != null) {
      return CompletableFuture.failedFuture(tooLarge);
    }
    RetriableCall<Q, R, T> call = new RetriableCall<>(this, method, request, retry, convert);
    call.start();
    return call.future();
  }

  /// Opens a stream without a deadline; the caller starts it.
  public <Q, R> ClientCall<Q, R> stream(MethodDescriptor<Q, R> method) {
    return stream(method, options());
  }

  /// Opens a stream that ends when the settings' timeout does; the caller starts it.
  public <Q, R> ClientCall<Q, R> boundedStream(MethodDescriptor<Q, R> method) {
    CallOptions options = options();
    Deadline deadline = deadline();
    return stream(method, deadline == null ? options : options.withDeadline(deadline));
  }

  private <Q, R> ClientCall<Q, R> stream(MethodDescriptor<Q, R> method, CallOptions options) {
    List<CallObserver> observers = transport.observers();
    return observers.isEmpty()
        ? newCall(method, options)
        : new RoutedCall<>(
            method,
            options,
            routed -> ObservedCall.stream(observers, method, channel.newCall(method, routed)));
  }

  <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
    return new RoutedCall<>(method, options, routed -> channel.newCall(method, routed));
  }

  CallOptions options() {
    CallOptions options = CallOptions.DEFAULT.withWaitForReady();
    return settings.requireLeader() || needsLeader
        ? options.withOption(REQUIRE_LEADER, true)
        : options;
  }

  @Nullable Deadline deadline() {
    Duration timeout = settings.timeout();
    return timeout == null ? null : Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  private @Nullable EtcdException checkSize(MessageLite request) {
    int size = request.getSerializedSize();
    int limit = transport.limits().requestBytes();
    return size <= limit
        ? null
        : new EtcdException(
            RpcError.Code.RESOURCE_EXHAUSTED,
            "trying to send message larger than max (" + size + " vs. " + limit + ")");
  }
}
