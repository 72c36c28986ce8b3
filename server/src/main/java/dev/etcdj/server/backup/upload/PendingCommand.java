package dev.etcdj.server.backup.upload;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// An operator's request of one kind to the uploader. While one is open, another is refused.
/// Thread-safe.
final class PendingCommand {
  private final String name;
  private final AtomicReference<@Nullable CompletableFuture<Void>> open = new AtomicReference<>();

  PendingCommand(String name) {
    this.name = name;
  }

  /// The result fails with an `IOException` that names the cause.
  CompletableFuture<Void> make() {
    CompletableFuture<Void> result = new CompletableFuture<>();
    return open.compareAndSet(null, result)
        ? result
        : CompletableFuture.failedFuture(
            new IOException("this member is still working on an earlier " + name));
  }

  boolean isOpen() {
    return open.get() != null;
  }

  /// Ends the open request, if there is one.
  ///
  /// @param failure null for success
  void end(@Nullable String failure) {
    CompletableFuture<Void> result = open.getAndSet(null);
    if (result != null && failure == null) {
      result.complete(null);
    } else if (result != null) {
      result.completeExceptionally(new IOException(failure));
    }
  }
}
