package dev.etcdj.wal;

import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.wal.record.WalMetadata;
import dev.etcdj.wal.record.WalSnapshot;
import java.util.List;

/// What a log held when it was opened, and the log itself, ready for appends.
///
/// @param snapshot where reading began
/// @param entries all entries above `snapshot.index()`, contiguous
/// @param emptiedThrough normal entries up to this index came without their data, 0 for none
/// @param compactedIndex the entries above it may be sent to a follower, and [WalReader] has them.
///     It is the snapshot's index, or a lower one whose term the reader knows
/// @param repaired whether a torn tail, or a snapshot that was not finished, was cut off a segment
///     that is still there, now or at an earlier start
public record WalRecovery(
    Wal wal,
    WalMetadata metadata,
    WalSnapshot snapshot,
    HardState hardState,
    List<Entry> entries,
    long emptiedThrough,
    long compactedIndex,
    boolean repaired) {}
