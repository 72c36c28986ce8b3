package dev.etcdj.client.watch;

import com.google.protobuf.ByteString;
import dev.etcdj.client.internal.Calls;
import dev.etcdj.client.transport.CallSettings;
import dev.etcdj.client.transport.ResponseHeader;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// Watches keys.
///
/// ```java
/// Watcher watcher = client.watch().start(WatchRequest.of(jobs).from(revision + 1));
/// ```
///
/// Thread: safe.
public final class Watch {
  private final Calls calls;

  /// Creates the API for `Client.watch`.
  ///
  /// @hidden
  public Watch(Calls calls) {
    this.calls = calls;
  }

  /// Returns a view of this API with other settings. Only `requireLeader` affects a watch: it then
  /// ends when no member has a leader.
  public Watch with(CallSettings settings) {
    return new Watch(calls.with(settings));
  }

  /// Starts a watch. It resumes after broken connections and leader changes, without gaps or
  /// duplicates, until it is closed or delivers a terminal response. It moves to another member
  /// when its own has no leader.
  public Watcher start(WatchRequest request) {
    Watcher watcher = new Watcher(calls, request, ResponseHeader.NONE);
    watcher.connect();
    return watcher;
  }

  /// Opens a cache of the keys with `prefix`.
  ///
  /// @param listener gets the first list as puts, and then each change, with `prevKv`. After a
  ///     compaction it gets the differences, whose deletions have the new list's revision. It runs
  ///     on an event loop after the cache has changed, and must not block
  /// @return a future that completes after the first list, or fails with it
  public CompletableFuture<PrefixCache> cache(ByteString prefix, Consumer<List<Event>> listener) {
    return PrefixCache.open(calls, prefix, listener);
  }
}
