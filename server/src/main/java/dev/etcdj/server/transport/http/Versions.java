package dev.etcdj.server.transport.http;

import static java.util.Objects.requireNonNullElse;

import dev.etcdj.core.json.Json;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// What `/version` tells (MAINT-110). Any thread.
public interface Versions {
  /// The response. Another member may omit a key.
  record Body(
      @Nullable String etcdserver, @Nullable String etcdcluster, @Nullable String storage) {}

  /// Release of this server, e.g. `3.7.1`.
  String server();

  /// Version of the cluster, e.g. `3.7.0`, or null until it is decided.
  @Nullable String cluster();

  /// Version of the stored data, or null when it cannot be told.
  @Nullable String storage();

  /// Serves these as `GET /version`.
  default Route route() {
    return new Route.Buffered(
        0, call -> CompletableFuture.completedFuture(HttpReply.json(200, toJson())));
  }

  /// The answer's body.
  default String toJson() {
    return Json.forHttp(
        new Body(
            server(),
            requireNonNullElse(cluster(), "not_decided"),
            requireNonNullElse(storage(), "unknown")));
  }
}
