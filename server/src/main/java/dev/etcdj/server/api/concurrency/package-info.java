/// Locks and elections, made of nothing but keys, leases and watches, as client libraries make
/// them: both see the same locks and the same leaders.
///
/// Read in this order: `Contest` says what the keys mean; `Contender` takes a place among them and
/// waits for its turn; [dev.etcdj.server.api.concurrency.Locks] and
/// [dev.etcdj.server.api.concurrency.LeaderElections] are what clients call, and
/// [dev.etcdj.server.api.concurrency.LeaderObserver] follows an election.
///
/// Everything happens on the thread of the call that is served, by way of its
/// [dev.etcdj.server.api.concurrency.RecipeClient], and nothing is kept between calls. A call that
/// waits costs one watch stream with two watchers.
@NullMarked
package dev.etcdj.server.api.concurrency;

import org.jspecify.annotations.NullMarked;
