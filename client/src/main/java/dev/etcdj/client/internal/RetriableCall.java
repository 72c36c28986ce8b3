package dev.etcdj.client.internal;

import dev.etcdj.client.transport.CallObserver;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// One request with all its attempts.
///
/// Attempts follow one another, never overlap, so its fields need no lock: each attempt starts
/// after the one before it has closed. A hedged read is a second instance; see [#hedge].
final class RetriableCall<Q, R, T> {
  private static final long FIRST_PAUSE_MILLIS = 25;
  private static final long MAX_PAUSE_MILLIS = 500;

  private final Calls calls;
  private final MethodDescriptor<Q, R> method;
  private final Q request;
  private final Retry retry;
  private final Function<R, T> convert;
  private final @Nullable Deadline deadline;
  private final UnaryFuture<T> future = new UnaryFuture<>();
  private final @Nullable ObservedCall observed;
  private int attempts;
  private int renewals;

  /// The running attempt, until its response begins. The timer of [#hedge] reads it.
  private volatile @Nullable ClientCall<Q, R> unanswered;

  /// The last attempt that was sent. The thread that completes the future reads it.
  private volatile @Nullable Answer running;

  /// The timeout of an earlier login, whose cause says why there is no connection.
  private @Nullable EtcdException loginTimeout;

  RetriableCall(
      Calls calls, MethodDescriptor<Q, R> method, Q request, Retry retry, Function<R, T> convert) {
    this.calls = calls;
    this.method = method;
    this.request = request;
    this.retry = retry;
    this.convert = convert;
    this.deadline = calls.deadline();
    List<CallObserver> observers = calls.transport().observers();
    ObservedCall call = observers.isEmpty() ? null : new ObservedCall(observers, method);
    this.observed = call;
    if (call != null) {
      var unused = future.whenComplete((ignored, error) -> call.end(error));
    }
  }

  /// Creates the hedged copy of `slow`, which observers do not see as a call of its own.
  private RetriableCall(RetriableCall<Q, R, T> slow) {
    this.calls = slow.calls;
    this.method = slow.method;
    this.request = slow.request;
    this.retry = slow.retry;
    this.convert = slow.convert;
    this.deadline = slow.deadline;
    this.observed = null;
  }

  void start() {
    if (retry == Retry.READ && deadline != null && calls.transport().hasAlternatives()) {
      Future<?> timer =
          calls
              .transport()
              .scheduler()
              .schedule(
                  this::hedge,
                  deadline.timeRemaining(TimeUnit.NANOSECONDS) / 2,
                  TimeUnit.NANOSECONDS);
      var unused = future.whenComplete((result, error) -> timer.cancel(false));
    }
    attempt();
  }

  /// Sends a read to another member too, if its own is silent. The first response wins.
  private void hedge() {
    ClientCall<Q, R> silent = unanswered;
    if (silent == null || !calls.transport().hasAlternatives()) {
      return;
    }
    Calls.avoidMemberOf(silent);
    RetriableCall<Q, R, T> copy = new RetriableCall<>(this);
    var unused = future.whenComplete((result, error) -> copy.future.cancel(false));
    var unusedCopy =
        copy.future.whenComplete(
            (result, error) -> {
              if (error == null) {
                future.complete(result, copy.future.received());
              } else if (!Errors.isTransient(error)) {
                future.completeExceptionally(error);
              }
            });
    copy.attempt();
  }

  CompletableFuture<T> future() {
    return future;
  }

  private void attempt() {
    if (future.isDone()) {
      return;
    }
    if (attempts++ == 0) {
      var unused = future.whenComplete((result, error) -> cancelAttempt());
    }
    CompletableFuture<Void> login = calls.login();
    if (login.isDone() && !login.isCompletedExceptionally()) {
      send(login);
      return;
    }
    CompletableFuture<Void> waited = login.copy();
    if (deadline != null) {
      var unused =
          waited.orTimeout(deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS);
    }
    var unused =
        waited.whenComplete(
            (ignored, failure) -> {
              if (failure != null) {
                loginFailed(failure);
              } else if (!future.isDone()) {
                send(login);
              }
            });
  }

  private void loginFailed(Throwable failure) {
    EtcdException error =
        failure instanceof TimeoutException
            ? Objects.requireNonNullElseGet(
                loginTimeout, RpcError.CONTEXT_DEADLINE_EXCEEDED::exception)
            : Errors.of(failure);
    if (error.code() == RpcError.Code.DEADLINE_EXCEEDED) {
      loginTimeout = error;
      again(error);
    } else {
      failed(error, false);
    }
  }

  private void send(CompletableFuture<Void> login) {
    Sent sent = new Sent();
    CallOptions options = calls.options().withStreamTracerFactory(sent);
    if (deadline != null) {
      options = options.withDeadline(deadline);
    }
    ClientCall<Q, R> call = calls.newCall(method, options);
    Metadata headers = new Metadata();
    if (observed != null) {
      observed.addHeaders(headers);
    }
    Answer answer = new Answer(call, sent, login);
    unanswered = call;
    call.start(answer, headers);
    call.request(2); // a second message would be a protocol error; gRPC wants room to see it
    call.sendMessage(request);
    call.halfClose();
    running = answer;
    if (future.isDone()) {
      cancelAttempt();
    }
  }

  /// An abandoned future must not leave a call behind.
  private void cancelAttempt() {
    Answer answer = running;
    if (answer != null && !answer.closed) {
      answer.call.cancel("cancelled by the caller", null);
    }
  }

  private void failed(EtcdException error, boolean sent) {
    if (retry.again(error, sent) || calls.retriesRefusal(error, attempts)) {
      again(error);
    } else {
      future.completeExceptionally(
          sent && retry == Retry.WRITE ? Errors.ofSentWrite(error) : error);
    }
  }

  /// Makes another attempt if there is time. The attempts so far have changed nothing.
  private void again(EtcdException error) {
    if (calls.transport().closed()) {
      future.completeExceptionally(error);
      return;
    }
    long pause = pauseMillis(attempts);
    if (deadline != null && deadline.timeRemaining(TimeUnit.MILLISECONDS) <= pause) {
      // The caller's time ends during the pause; saying so now or then is the same to them.
      future.completeExceptionally(timedOutAfter(error));
      return;
    }
    if (observed != null) {
      observed.retry(error);
    }
    calls.transport().refused();
    var unused =
        calls.transport().scheduler().schedule(this::attempt, pause, TimeUnit.MILLISECONDS);
  }

  /// A member's refusal says more than a timeout. But etcd's clients wait for a leader, and report
  /// a timeout if none comes.
  static EtcdException timedOutAfter(EtcdException last) {
    RpcError timeout = RpcError.CONTEXT_DEADLINE_EXCEEDED;
    return Errors.is(last, timeout)
            || (Errors.isMemberRefusal(last) && !Errors.is(last, RpcError.NO_LEADER))
        ? last
        : new EtcdException(timeout.code(), timeout.text(), last);
  }

  /// Doubles from 25 ms to 500 ms; the random half keeps clients from coming back in step.
  static long pauseMillis(int attempts) {
    long full = Math.min(MAX_PAUSE_MILLIS, FIRST_PAUSE_MILLIS << Math.min(attempts - 1, 10));
    return full / 2 + ThreadLocalRandom.current().nextLong(full / 2 + 1);
  }

  /// Collects the one message and the status of an attempt.
  private final class Answer extends ClientCall.Listener<R> {
    private final ClientCall<Q, R> call;
    private final Sent sent;
    private final CompletableFuture<Void> login;
    private @Nullable R message;

    /// The thread that completes the future reads it.
    volatile boolean closed;

    Answer(ClientCall<Q, R> call, Sent sent, CompletableFuture<Void> login) {
      this.call = call;
      this.login = login;
      this.sent = sent;
    }

    @Override
    public void onHeaders(Metadata headers) {
      unanswered = null;
    }

    @Override
    public void onMessage(R received) {
      message = received;
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      closed = true;
      unanswered = null;
      if (!status.isOk()) {
        EtcdException error = Errors.of(status);
        if (renewals < Calls.MAX_RENEWALS && calls.expireLogin(login, error.text())) {
          renewals++;
          again(error);
        } else {
          failed(error, sent.sent);
        }
      } else if (message == null) {
        failed(new EtcdException(RpcError.Code.INTERNAL, "the response has no message"), true);
      } else {
        complete(message);
      }
    }

    private void complete(R received) {
      T converted;
      try {
        converted = convert.apply(received);
      } catch (RuntimeException e) {
        future.completeExceptionally(e);
        return;
      }
      future.complete(converted, received);
    }
  }

  /// Knows whether a stream was opened on a connection, after which the request may have left.
  private static final class Sent extends ClientStreamTracer.Factory {
    volatile boolean sent; // set on a transport thread, read by whichever closes the call

    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void streamCreated(Attributes transportAttrs, Metadata sentHeaders) {
          sent = true;
        }
      };
    }
  }
}
