/// Enforces the storage quota, and checks that the disks and the heap have capacity for new data.
///
/// Read in this order: [StoreSpace] (checks the quota, the memory of the key index and the disks,
/// and raises NOSPACE), [DeleteSpace] (refuses a delete whose tombstones do not fit on the disk),
/// [IndexSpace] (decides whether a key index that has reached its memory limit stops writes in the
/// whole cluster), [IndexMemory] (computes the `--memory-limit` that a store needs), [EtcdQuota]
/// (estimates the quota that an etcd member would need to store the same data).
///
/// The checks are thread-safe.
@NullMarked
package dev.etcdj.core.statemachine.space;

import org.jspecify.annotations.NullMarked;
