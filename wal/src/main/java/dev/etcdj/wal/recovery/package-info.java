/// Reading a log back: what is believed, what is cut off, what is refused.
///
/// Read in this order: `SegmentReader` (frames of one file, and what a damaged one means),
/// `LogReplay` (what the records add up to), `LogOpener` (the directory as a whole, and repair),
/// `EntryIndex` (entries by their index, while the log is open).
///
/// - A frame of the last segment that has a wrong checksum and looks like an unfinished write
///   (`SegmentReader.Torn`) ends the log. A copy of the file is kept, and the file is cut there.
/// - All other damage is refused with file, offset, expected and found, before anything is changed.
/// - Later records may replace entries above the logged commit; until then those are kept.
@NullMarked
package dev.etcdj.wal.recovery;

import org.jspecify.annotations.NullMarked;
