package dev.etcdj.server.api.pipeline;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The operations that a pipeline serves, by the names of their RPCs. They are added before any
/// port listens.
public final class Operations {
  private final Map<String, Operation<?>> served = new LinkedHashMap<>();

  /// Set before any port listens, and read by the event loops.
  private volatile RequestObserver observer = RequestObserver.NONE;

  Operations() {}

  public Operations rows(List<Operation<?>> operations) {
    operations.forEach(this::row);
    return this;
  }

  public Operations row(Operation<?> operation) {
    if (served.putIfAbsent(operation.name(), operation) != null) {
      throw new IllegalStateException("two rows for " + operation.name());
    }
    return this;
  }

  /// Reports every request that begins from here on to `requests`.
  public void observe(RequestObserver requests) {
    observer = requests;
  }

  public RequestObserver observer() {
    return observer;
  }

  /// The operation of an RPC such as `etcdserverpb.KV/Put`, or null.
  public @Nullable Operation<?> named(String name) {
    return served.get(name);
  }

  /// Everything that is served, in the order of the table.
  public List<Operation<?>> served() {
    return new ArrayList<>(served.values());
  }
}
