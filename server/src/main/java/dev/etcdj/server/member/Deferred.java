package dev.etcdj.server.member;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A reference to a part that is built after its user, because the two call each other.
/// [MemberParts] sets it before any port listens or any agent runs.
final class Deferred<T> implements Supplier<T> {
  // Written by the starting thread, read by the member's threads.
  private volatile @Nullable T part;

  void set(T built) {
    part = built;
  }

  /// @throws IllegalStateException if the part is not built yet
  @Override
  public T get() {
    T built = part;
    if (built == null) {
      throw new IllegalStateException("a part of the member was used before it was built");
    }
    return built;
  }
}
