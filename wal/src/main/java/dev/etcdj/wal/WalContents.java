package dev.etcdj.wal;

import dev.etcdj.raft.log.Entry;
import dev.etcdj.wal.record.WalSnapshot;
import java.util.List;

/// What [Wal#read] found.
///
/// @param snapshot the newest snapshot record that the logged commit index has reached
/// @param entries all entries above `snapshot.index()`, contiguous
/// @param commit the logged commit index
/// @param damagedEnd whether the log ends in damage that etcd cuts off and [Wal#open] refuses
public record WalContents(
    WalSnapshot snapshot, List<Entry> entries, long commit, boolean damagedEnd) {}
