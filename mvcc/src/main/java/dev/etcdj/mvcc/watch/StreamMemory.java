package dev.etcdj.mvcc.watch;

/// The member's memory, as one watch stream uses it. Calls come from the stream's event loop,
/// unless they say otherwise.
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

  /// Runs `task` on the stream's event loop if the client has room, or has taken bytes since the
  /// last call. The member keeps history only for such a client. Any thread.
  default void runIfReading(Runnable task) {}

  /// Whether `bytes` more may be kept for a client that has no room.
  default boolean mayQueue(long bytes) {
    return true;
  }

  /// Counts such bytes. A negative number gives them back.
  default void addQueued(long bytes) {}
}
