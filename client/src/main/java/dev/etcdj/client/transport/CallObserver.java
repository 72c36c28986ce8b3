package dev.etcdj.client.transport;

import dev.etcdj.proto.status.EtcdException;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// A hook for metrics and traces. The package `telemetry` has one for Micrometer and one for
/// OpenTelemetry.
///
/// ```java
/// config.withObserver(method -> error -> log.debug("{} ended: {}", method, error));
/// ```
///
/// Thread: called on any; it must neither block nor throw.
@FunctionalInterface
public interface CallObserver {
  /// A request begins, on its caller's thread, or a stream is opened.
  ///
  /// @param method such as `etcdserverpb.KV/Put`
  Observation start(String method);

  /// One request with all its attempts, or one stream.
  @FunctionalInterface
  interface Observation {
    /// Adds headers to an attempt, as names and values in ASCII.
    default void addHeaders(BiConsumer<String, String> headers) {}

    /// An attempt failed, and another one follows.
    default void retry(EtcdException error) {}

    /// The call is over; called once.
    ///
    /// @param error null: it succeeded
    void end(@Nullable EtcdException error);
  }
}
