package dev.etcdj.core.pipeline;

import dev.etcdj.proto.check.OwnedBy;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The callbacks that one call has given to others, see [Call#whileOpen]. The others hold only a
/// [Wait], which loses its callback when the call closes.
@OwnedBy("event-loop")
final class CallWaits {
  private @Nullable Wait<?> oldest;
  private @Nullable Wait<?> newest;

  /// Runs a callback at most once. Thread-safe.
  private static final class Wait<T> implements Consumer<T> {
    /// Null when the wait is over. The call's loop and the thread that ends the wait clear it.
    private volatile @Nullable Consumer<T> callback;

    private @Nullable Wait<?> next;

    Wait(Consumer<T> callback) {
      this.callback = callback;
    }

    @Override
    public void accept(T outcome) {
      Consumer<T> waiting = callback;
      if (waiting != null) {
        callback = null;
        waiting.accept(outcome);
      }
    }
  }

  <T> Consumer<T> add(Consumer<T> callback) {
    // A stream may wait again and again, and its waits end in about the order in which they began.
    while (oldest != null && oldest.callback == null) {
      removeOldest(oldest);
    }
    Wait<T> wait = new Wait<>(callback);
    if (oldest == null || newest == null) {
      oldest = wait;
    } else {
      newest.next = wait;
    }
    newest = wait;
    return wait;
  }

  /// Drops the callbacks of all waits.
  void abandon() {
    while (oldest != null) {
      oldest.callback = null;
      removeOldest(oldest);
    }
  }

  private void removeOldest(Wait<?> first) {
    oldest = first.next;
    first.next = null;
  }
}
