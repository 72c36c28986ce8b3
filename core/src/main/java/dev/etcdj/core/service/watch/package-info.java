/// Serves the Watch service.
///
/// Read in this order: [WatchOperations], [WatchHandler] (one stream), [OpenWatch] (a stream's
/// statistics). The watchers themselves are in the module `mvcc`.
///
/// A watch takes this path:
///
/// 1. On the event loop, `StreamLifecycle` opens a [WatchHandler], which opens a `WatchStream` on
///    the store's `WatchHub`.
/// 2. For each create request, the handler authorizes the caller and adds a watcher to the stream.
/// 3. When the apply loop applies a write to a watched key, the hub calls [WatchHandler#wake],
///    which queues the handler on its event loop. The thread `watch-sync` does the same when it has
///    loaded history for an unsynced watcher.
/// 4. On the event loop, the handler polls the stream for messages and writes them to the
///    transport, for as long as the client accepts them.
@NullMarked
package dev.etcdj.core.service.watch;

import org.jspecify.annotations.NullMarked;
