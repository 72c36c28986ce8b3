/// Serves the Watch service.
///
/// Read in this order: [WatchOperations], [WatchHandler] (one stream), [OpenWatch] (a stream's
/// statistics). The watchers themselves are in the module `mvcc`.
///
/// A watch takes this path:
///
/// 1. On the event loop, `StreamLifecycle` opens a [WatchHandler], which opens a `WatchStream` on
///    the store's `WatchHub` through `StreamPermit.openWatch`.
/// 2. For each create request, the handler authorizes the caller and adds a watcher to the stream.
/// 3. When the apply loop has applied a write, the store passes the write's events to
///    `KvStore.EventSink.committed`. The `WatchHub` implements that method, which is the link from
///    a write to the watchers.
/// 4. If a watcher's range contains a changed key, the hub calls [WatchHandler#wake], which queues
///    the handler on its event loop. The thread `watch-sync` also calls `wake` when it has read old
///    events from the store for an unsynced watcher.
/// 5. On the event loop, the handler polls the stream for messages and writes them to the
///    transport, for as long as the client keeps reading.
///
/// Inside `mvcc`, step 4 is `SyncedGroup.committed`. It *marks* a watcher, which records that the
/// watcher has unsent events and copies nothing. Step 5 is `ClientStream.poll`, which builds each
/// message from a ring of recent events that all synced watchers share. For an unsynced watcher,
/// `watch-sync` *grants* the stream a chunk of old events that it has read from the store.
@NullMarked
package dev.etcdj.core.service.watch;

import org.jspecify.annotations.NullMarked;
