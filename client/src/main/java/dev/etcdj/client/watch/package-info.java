/// Watches: [Watch] starts a [Watcher], which delivers responses and reconnects automatically.
///
/// Invariants: events are delivered in order, once each, and those of one revision together; a
/// watch that has missed events ends with [WatchResponse.Compacted].
@NullMarked
package dev.etcdj.client.watch;

import org.jspecify.annotations.NullMarked;
