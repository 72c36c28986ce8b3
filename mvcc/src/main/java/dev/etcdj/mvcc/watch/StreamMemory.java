package dev.etcdj.mvcc.watch;

/// The member's memory, as one watch stream uses it. All calls come from the stream's event loop.
@FunctionalInterface
public interface StreamMemory {
  /// Reserves the bytes of a message before it is made. If that fails, [WatchStream#poll] returns
  /// null, and its caller polls again when there is room.
  boolean reserve(long bytes);

  /// Takes the heap of a new watcher. If that fails, the watcher is refused.
  default boolean hold(long bytes) {
    return true;
  }

  /// The memory that watchers share with other uses, for the text of a refusal.
  default long limitBytes() {
    return Long.MAX_VALUE;
  }

  /// Gives back the heap of a cancelled watcher. Whoever closes the stream gives back the rest.
  default void unhold(long bytes) {}
}
