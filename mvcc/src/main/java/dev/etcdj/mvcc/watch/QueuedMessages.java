package dev.etcdj.mvcc.watch;

import dev.etcdj.proto.check.OwnedBy;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/// The messages of a stream whose client has no room. They refer to events that all watchers share,
/// and keep them through a compaction.
///
/// It takes somewhat more than etcd does in its queue (WATCH-81) and gRPC's buffer together, and
/// only while memory is plentiful. Beyond that, watchers stay where they are and read
/// history later.
@OwnedBy("event-loop")
final class QueuedMessages {
  static final int MAX_MESSAGES = 256;

  /// More messages are taken while they are this short together.
  private static final int SHORT_BYTES = 128 << 10;

  /// The heap of a message, and of each of its events, beside the wire form.
  private static final int OVERHEAD_BYTES = 96;

  private final StreamMemory memory;

  /// Other threads read it, for the metrics and the backlog.
  private final Queue<WatchMessage> messages = new ConcurrentLinkedQueue<>();

  private int count;
  private long bytes;

  QueuedMessages(StreamMemory memory) {
    this.memory = memory;
  }

  boolean hasRoom() {
    return (count < MAX_MESSAGES || bytes < SHORT_BYTES) && memory.mayQueue(0);
  }

  void add(WatchMessage message) {
    messages.add(message);
    count(message, 1);
  }

  /// Returns null if the first message has to wait for memory.
  @Nullable WatchMessage poll() {
    WatchMessage first = messages.element();
    if (!memory.reserve(wireBytes(first))) {
      return null;
    }
    count(first, -1);
    return messages.remove();
  }

  private void count(WatchMessage message, int sign) {
    long wireBytes = wireBytes(message);
    count += sign;
    bytes += sign * wireBytes;
    memory.addQueued(sign * (wireBytes + OVERHEAD_BYTES * (1L + message.eventCount())));
  }

  private static long wireBytes(WatchMessage message) {
    return message instanceof WatchMessage.Events events
        ? Fragments.encodedBytes(events)
        : OVERHEAD_BYTES;
  }

  /// Whoever closes the stream gives the memory back.
  void clear() {
    messages.clear();
  }

  /// Any thread.
  boolean isEmpty() {
    return messages.isEmpty();
  }

  /// Any thread.
  long eventCount() {
    return messages.stream().mapToLong(WatchMessage::eventCount).sum();
  }

  /// The first revision that each watcher has here, by its ID. Any thread.
  Map<Long, Long> firstRevisions() {
    Map<Long, Long> first = new HashMap<>();
    for (WatchMessage message : messages) {
      if (message instanceof WatchMessage.Events events) {
        first.putIfAbsent(events.watchId(), events.revision());
      }
    }
    return first;
  }
}
