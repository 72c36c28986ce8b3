package dev.etcdj.client.transport;

import dev.etcdj.proto.status.EtcdException;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// A hook for metrics and traces. The package `telemetry` has one for Micrometer and one for
/// OpenTelemetry.
///
/// ```java
/// builder.addObserver(method -> error -> log.debug("{} ended: {}", method, error));
/// ```
///
/// Thread: called on any thread; it must neither block nor throw.
@FunctionalInterface
public interface CallObserver {
  /// Called when a request starts, on the caller's thread, and when a stream is opened.
  ///
  /// @param method such as `etcdserverpb.KV/Put`
  Observation start(String method);

  /// Observes one request with all its attempts, or one stream.
  @FunctionalInterface
  interface Observation {
    /// Adds headers to an attempt, as names and values in ASCII.
    default void addHeaders(BiConsumer<String, String> headers) {}

    /// Called when an attempt has failed and the client is going to retry.
    default void retry(EtcdException error) {}

    /// Called once, when the call has completed.
    ///
    /// @param error the failure, or null if the call succeeded
    void end(@Nullable EtcdException error);
  }
}
