package dev.etcdj.client.lease;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// A future that many callers wait for, and that only its owner completes. One caller's timeout or
/// cancellation must not hide the end of a lease from the others.
final class SharedFuture<T> extends CompletableFuture<T> {
  void publish(T value) {
    super.complete(value);
  }

  @Override
  public boolean complete(T value) {
    return false;
  }

  @Override
  public boolean completeExceptionally(Throwable failure) {
    return false;
  }

  @Override
  public boolean cancel(boolean mayInterrupt) {
    return false;
  }

  @Override
  public CompletableFuture<T> orTimeout(long timeout, TimeUnit unit) {
    return copy().orTimeout(timeout, unit);
  }

  @Override
  public CompletableFuture<T> completeOnTimeout(T value, long timeout, TimeUnit unit) {
    return copy().completeOnTimeout(value, timeout, unit);
  }
}
