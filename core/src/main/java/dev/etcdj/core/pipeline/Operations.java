package dev.etcdj.core.pipeline;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The operations that a member serves, by the names of their RPCs. Immutable.
public final class Operations {
  private final Map<String, Operation<?>> byName = new LinkedHashMap<>();

  public Operations(List<Operation<?>> operations) {
    for (Operation<?> operation : operations) {
      if (byName.putIfAbsent(operation.name(), operation) != null) {
        throw new IllegalStateException("two operations serve " + operation.name());
      }
    }
  }

  /// Returns the operation for a method name such as `etcdserverpb.KV/Put`, or null if there is
  /// none.
  public @Nullable Operation<?> find(String name) {
    return byName.get(name);
  }

  /// All operations, in the order in which they were passed to the constructor.
  public List<Operation<?>> all() {
    return List.copyOf(byName.values());
  }
}
