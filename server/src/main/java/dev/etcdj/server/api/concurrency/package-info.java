/// Implements the lock and election services with keys, leases and watches. Client libraries use
/// the same keys, so they see the same locks and leaders.
///
/// Read in this order: `Contest` (the layout of the keys), `Contender` (creates its key and waits
/// until it is the oldest), [Locks] and [LeaderElections] (the operations), [LeaderObserver]
/// (follows an election).
///
/// The code runs on the event loop of the call, through its [RecipeClient], and keeps no state
/// between calls. A waiting call uses one watch stream with two watchers.
@NullMarked
package dev.etcdj.server.api.concurrency;

import org.jspecify.annotations.NullMarked;
