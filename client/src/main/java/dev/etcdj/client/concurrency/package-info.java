/// Locks and elections among processes: [Mutex], [Election], and [LeaderWatch] to follow the
/// winner. [Stm] changes several keys together without a lock.
///
/// Whoever takes part in a contest has a key below its name, on the lease of a [LeaseSession]; the
/// oldest key wins, and each waits for the one before it. etcd's own clients do the same, so they
/// can take part. A process that dies loses its lease, and with it its place.
@NullMarked
package dev.etcdj.client.concurrency;

import org.jspecify.annotations.NullMarked;
