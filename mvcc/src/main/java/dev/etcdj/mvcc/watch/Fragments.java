package dev.etcdj.mvcc.watch;

import static com.google.protobuf.CodedOutputStream.computeUInt64SizeNoTag;

import dev.etcdj.proto.check.OwnedBy;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/// Splits a response that is too large for one message (WATCH-90..94) and holds the parts still to
/// be sent.
@OwnedBy("event-loop")
final class Fragments {
  /// Tag and length of the header, and its cluster id, member id and term at their longest, since
  /// their values are not known here.
  private static final int HEADER_BYTES = 2 + 11 + 11 + 6;

  private final int maxResponseBytes;
  private final Queue<WatchMessage.Events> parts = new ArrayDeque<>();

  Fragments(int maxResponseBytes) {
    this.maxResponseBytes = maxResponseBytes;
  }

  @Nullable WatchMessage next() {
    return parts.poll();
  }

  void clear() {
    parts.clear();
  }

  /// The first part of `whole`, or all of it when it is short enough.
  WatchMessage.Events split(WatchMessage.Events whole) {
    List<EncodedEvent> events = whole.events();
    if (events.size() < 2 || encodedBytes(whole) < maxResponseBytes) {
      return whole;
    }
    long emptyBytes = emptyBytes(whole.watchId(), whole.revision());
    long bytes = emptyBytes;
    int from = 0;
    for (int i = 0; i < events.size(); i++) {
      long eventBytes = eventBytes(events.get(i));
      if (bytes + eventBytes >= maxResponseBytes && i > from) {
        parts.add(part(whole, from, i, true));
        from = i;
        bytes = emptyBytes;
      }
      bytes += eventBytes;
    }
    parts.add(part(whole, from, events.size(), false));
    return parts.remove();
  }

  /// Size of the encoded `WatchResponse`, never below the real one.
  static long encodedBytes(WatchMessage.Events message) {
    return fixedBytes(message.watchId(), message.revision()) + encodedBytes(message.events());
  }

  /// What the events add to a response.
  static long encodedBytes(List<EncodedEvent> events) {
    long bytes = 0;
    for (int i = 0; i < events.size(); i++) {
      bytes += eventBytes(events.get(i));
    }
    return bytes;
  }

  private static WatchMessage.Events part(
      WatchMessage.Events whole, int from, int to, boolean moreFollow) {
    return new WatchMessage.Events(
        whole.watchId(),
        whole.revision(),
        List.copyOf(whole.events().subList(from, to)),
        moreFollow);
  }

  /// The size of a fragment without its events. It says in two bytes that more follow.
  static long emptyBytes(long watchId, long revision) {
    return fixedBytes(watchId, revision) + 2;
  }

  private static long fixedBytes(long watchId, long revision) {
    int id = watchId == 0 ? 0 : 1 + computeUInt64SizeNoTag(watchId);
    return HEADER_BYTES + 1 + computeUInt64SizeNoTag(revision) + id;
  }

  static long eventBytes(EncodedEvent event) {
    return 1 + computeUInt64SizeNoTag(event.size()) + event.size();
  }
}
