package dev.etcdj.server.backup.archive;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;

/// Runs a few requests to the object store at once, and returns their results in order. For one
/// thread, which takes a result before it starts more than the limit.
final class Transfers<T> implements AutoCloseable {
  private final Executor executor;
  private final int limit;
  private final Queue<FutureTask<T>> running = new ArrayDeque<>();

  Transfers(Executor executor, int limit) {
    this.executor = executor;
    this.limit = limit;
  }

  boolean isFull() {
    return running.size() >= limit;
  }

  boolean isEmpty() {
    return running.isEmpty();
  }

  void start(Callable<T> request) {
    FutureTask<T> task = new FutureTask<>(request);
    running.add(task);
    executor.execute(task);
  }

  /// Waits for the oldest request.
  T take() throws IOException {
    try {
      return running.remove().get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the transfer was interrupted");
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
    }
  }

  /// Abandons the requests that still run.
  @Override
  public void close() {
    running.forEach(task -> task.cancel(true));
  }
}
