package dev.etcdj.mvcc.watch;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/// Tells a [WatchStream] which of its watchers have lost their permission. The stream asks on its
/// event loop, after it has made a message and before it lets that message out. So a change that is
/// published before a write keeps that write's events from the client.
@FunctionalInterface
public interface WatchGuard {
  /// Lets every watcher go on.
  WatchGuard NONE = () -> null;

  /// Returns the permissions if they may have narrowed since the last call, and otherwise null.
  @Nullable Permissions takeChange();

  /// The ranges that a stream may watch.
  @FunctionalInterface
  interface Permissions {
    /// Returns the reason for cancelling a watcher of this range, or null if it may go on.
    @Nullable String refusal(ByteString key, ByteString rangeEnd);
  }
}
