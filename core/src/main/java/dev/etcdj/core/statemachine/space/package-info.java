/// Enforces the storage quota and defragments the store.
///
/// Read in this order: [StoreSpace] (checks the quota, the index memory and the disks, and raises
/// NOSPACE), [DeleteSpace] (refuses a delete that does not fit on the disk),
/// [IndexSpace] (decides whether a full index concerns the cluster), [IndexMemory] (names
/// the memory limit that a store needs), [EtcdQuota] (names the quota that etcd would need),
/// [Defragmentation] (returns free pages to the file system), [AutoDefragmentation] (decides when
/// to run it).
///
/// Any thread may ask for space. A defragmentation blocks its caller, and only one runs at a time.
@NullMarked
package dev.etcdj.core.statemachine.space;

import org.jspecify.annotations.NullMarked;
