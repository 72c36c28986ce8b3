package dev.etcdj.client.internal;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.SynchronizationContext;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Sends each call to the next of several channels that is connected. A gRPC channel has one type
/// of socket, so a list with both TCP endpoints and Unix domain sockets needs two.
///
/// While no channel is connected, a call waits here until its deadline or its cancellation. It
/// never waits in a channel: if the chosen one loses its connection first, the call fails with
/// UNAVAILABLE before it is sent, and its next attempt may use another.
/// Thread: safe.
final class MixedChannel extends Channel {
  private final List<ManagedChannel> channels;
  private final AtomicInteger next = new AtomicInteger();
  private final Set<CompletableFuture<Optional<Channel>>> waiting = ConcurrentHashMap.newKeySet();

  MixedChannel(List<ManagedChannel> channels) {
    this.channels = channels;
    channels.forEach(this::watch);
  }

  private void watch(ManagedChannel channel) {
    ConnectivityState state = channel.getState(false);
    if (state != ConnectivityState.SHUTDOWN) {
      channel.notifyWhenStateChanged(state, () -> watch(channel));
    }
    waiting.forEach(this::assign);
  }

  @Override
  public String authority() {
    return channels.getFirst().authority();
  }

  @Override
  public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
    Channel ready = pick();
    if (ready != null) {
      return ready.newCall(method, options.withoutWaitForReady());
    }
    // Completes empty at the deadline or the cancellation, which any channel can report.
    CompletableFuture<Optional<Channel>> assigned = new CompletableFuture<>();
    WaitingCall<Q, R> call = new WaitingCall<>(() -> assigned.complete(Optional.empty()));
    waiting.add(assigned);
    assigned.thenAccept(
        channel -> {
          waiting.remove(assigned);
          call.sendTo(
              channel.isPresent()
                  ? channel.get().newCall(method, options.withoutWaitForReady())
                  : channels.getFirst().newCall(method, options));
        });
    Deadline deadline = options.getDeadline();
    if (deadline != null) {
      assigned.completeOnTimeout(
          Optional.empty(), deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS);
    }
    assign(assigned); // a channel may have connected since the first look
    return call;
  }

  private void assign(CompletableFuture<Optional<Channel>> call) {
    Channel ready = pick();
    if (ready != null) {
      call.complete(Optional.of(ready));
    }
  }

  /// Asks every channel to connect, and returns one that serves or fails a call without waiting.
  private @Nullable Channel pick() {
    List<ManagedChannel> ready =
        channels.stream()
            .filter(c -> c.getState(true) == ConnectivityState.READY || c.isShutdown())
            .toList();
    return ready.isEmpty() ? null : ready.get(Math.floorMod(next.getAndIncrement(), ready.size()));
  }

  /// Records what the caller does, and repeats it in order once there is a real call.
  private static final class WaitingCall<Q, R> extends ClientCall<Q, R> {
    private final Runnable stopWaiting;
    private final SynchronizationContext steps = new SynchronizationContext(this::failed);

    /// Set once, by the thread that finds a channel; read by the caller's threads.
    private volatile @Nullable ClientCall<Q, R> real;

    WaitingCall(Runnable stopWaiting) {
      this.stopWaiting = stopWaiting;
    }

    void sendTo(ClientCall<Q, R> call) {
      real = call;
      steps.drain();
    }

    private void step(Consumer<ClientCall<Q, R>> step) {
      steps.executeLater(() -> step.accept(Objects.requireNonNull(real)));
      if (real != null) {
        steps.drain();
      }
    }

    private void failed(Thread thread, Throwable failure) {
      Objects.requireNonNull(real).cancel("a step of the call failed", failure);
    }

    @Override
    public void start(Listener<R> listener, Metadata headers) {
      step(call -> call.start(listener, headers));
    }

    @Override
    public void request(int messages) {
      step(call -> call.request(messages));
    }

    @Override
    public void sendMessage(Q message) {
      step(call -> call.sendMessage(message));
    }

    @Override
    public void halfClose() {
      step(ClientCall::halfClose);
    }

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
      step(call -> call.cancel(message, cause));
      stopWaiting.run();
    }

    @Override
    public boolean isReady() {
      ClientCall<Q, R> call = real;
      return call != null && call.isReady();
    }
  }
}
