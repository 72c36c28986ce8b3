/// Watches: [Watch] starts one, [Watcher] is read response by response and resumes by itself.
///
/// Invariants: events are delivered in order, once each, and those of one revision together; a
/// watch that has missed events ends with [WatchResponse.Compacted].
@NullMarked
package dev.etcdj.client.watch;

import org.jspecify.annotations.NullMarked;
