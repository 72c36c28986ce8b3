/// The bytes of the log: records, their frames and the checksum chained over them.
///
/// Read in this order: `WalRecord` (what can be written), `RecordEncoder` (draws the frame),
/// `RecordDecoder`, `RunningCrc`. Records pass through protobuf's coded streams instead of
/// generated messages, so that an entry's data is copied exactly once: from the array that raft
/// holds into the write buffer, and from the read buffer into a new entry. A torn write is normal
/// when a WAL is opened, so the decoder returns null for malformed bytes and throws nothing.
@NullMarked
package dev.etcdj.wal.record;

import org.jspecify.annotations.NullMarked;
