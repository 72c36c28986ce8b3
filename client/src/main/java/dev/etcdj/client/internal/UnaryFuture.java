package dev.etcdj.client.internal;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// The future of a unary call. It keeps the received message, which `etcdctl-j` prints.
/// Thread: safe.
public final class UnaryFuture<T> extends CompletableFuture<T> {
  private final AtomicReference<@Nullable Object> received = new AtomicReference<>();

  UnaryFuture() {}

  /// A hedged read can have two responses. The first gives both the message and the result.
  void complete(T converted, @Nullable Object message) {
    if (received.compareAndSet(null, message)) {
      complete(converted);
    }
  }

  /// Returns the protobuf message that the result was converted from, or null if none has come.
  public @Nullable Object received() {
    return received.get();
  }
}
