/// Enforces the storage quota, and checks that the disks and the heap have capacity for new data.
///
/// Read in this order: [StoreSpace] (checks the quota, the index memory and the disks, and raises
/// NOSPACE), [DeleteSpace] (refuses a delete that does not fit on the disk), [IndexSpace] (decides
/// whether a full index affects the whole cluster), [IndexMemory] (computes the memory limit that a
/// store needs), [EtcdQuota] (computes the quota that etcd would need).
///
/// The checks are thread-safe.
@NullMarked
package dev.etcdj.core.statemachine.space;

import org.jspecify.annotations.NullMarked;
