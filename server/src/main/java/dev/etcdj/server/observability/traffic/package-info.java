/// Tells who keeps a member busy: the top clients, users, prefixes and keys of the last minute, the
/// watch streams with their backlog, and the leases that hold the most keys.
///
/// Read in this order: [Traffic], `RequestSampler`, `TopTable`, `WindowCounts`, `TopRow`,
/// `TopList`.
///
/// | thread | does | may block on |
/// |---|---|---|
/// | the event loops | sample requests and count the samples | the lock of [Traffic], a leaf |
/// | reports | copies two tables, then ranks the copies | the same lock |
///
/// Invariant: no table grows beyond its capacity, and no row keeps a part of a request's bytes in
/// the heap.
@NullMarked
package dev.etcdj.server.observability.traffic;

import org.jspecify.annotations.NullMarked;
