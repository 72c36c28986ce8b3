/// Locks and elections among processes: [Mutex], [Election], and [LeaderWatch] to watch the
/// leader. [Stm] changes several keys together without a lock.
///
/// Each contender has a key under the lock's name, attached to the lease of a [LeaseSession]. The
/// oldest key wins, and each contender waits for its predecessor. etcd's own clients use the same
/// protocol, so they can share locks and elections. When a process dies, its lease expires and its
/// key is deleted.
///
/// Read in this order: `ContestEntry` (the order of calls), `ContestKey` (the writes), `QueueWait`.
@NullMarked
package dev.etcdj.client.concurrency;

import org.jspecify.annotations.NullMarked;
