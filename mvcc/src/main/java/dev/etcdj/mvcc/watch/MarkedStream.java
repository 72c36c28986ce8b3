package dev.etcdj.mvcc.watch;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/// A stream as the synced group knows it: where its marks go, whether the commit at hand has
/// touched it, and how many marks there were. [SyncedGroup] owns it: what it changes, it changes
/// under its lock only.
final class MarkedStream {
  private static final VarHandle MARKED;
  private static final VarHandle SEEN;

  static {
    try {
      var lookup = MethodHandles.lookup();
      MARKED = lookup.findVarHandle(MarkedStream.class, "marked", long.class);
      SEEN = lookup.findVarHandle(MarkedStream.class, "seen", long.class);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  final StreamInbox inbox;
  private long touchedAt;

  /// Events that concern the stream's watchers. Written by the group; read by the stream, and for
  /// metrics.
  private long marked;

  /// So many of them it had been told of when it had last sent all there was. Written by the
  /// stream, read for metrics.
  private long seen;

  MarkedStream(StreamInbox inbox) {
    this.inbox = inbox;
  }

  /// Counts an event for one of the stream's watchers.
  ///
  /// @return whether this is the first time that `revision` concerns the stream
  boolean touch(long revision) {
    MARKED.setOpaque(this, marked + 1);
    boolean first = touchedAt != revision;
    touchedAt = revision;
    return first;
  }

  long marked() {
    return (long) MARKED.getOpaque(this);
  }

  /// The stream has sent all that it was told of when there were so many.
  void sentAll(long ofMarked) {
    SEEN.setOpaque(this, ofMarked);
  }

  /// Events that wait for the client, about.
  long pending() {
    return marked() - (long) SEEN.getOpaque(this);
  }
}
