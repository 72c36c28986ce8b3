package dev.etcdj.mvcc.watch;

import com.google.protobuf.ByteString;

/// What one stream has not sent yet. Any thread may ask, and gets values that may be slightly old.
public interface UnsentEvents {
  /// Is told of a watcher that is behind.
  @FunctionalInterface
  interface Visitor {
    /// @param rangeEnd as in [WatchSpec]
    /// @param revision the watcher has been sent everything below it
    /// @param following false while it catches up with old revisions that it has asked for, or is
    ///     sent a revision in fragments
    void behind(ByteString key, ByteString rangeEnd, long revision, boolean following);
  }

  /// Whether a watcher that follows the store may have an event to send. Cheap.
  boolean hasUnsent();

  /// Visits the watchers that are behind. It looks at every watcher of the stream.
  void forEachBehind(Visitor visitor);
}
