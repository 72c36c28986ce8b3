package dev.etcdj.wal.recovery;

import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.wal.record.WalMetadata;
import dev.etcdj.wal.record.WalSnapshot;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Builds the state of the log from its records, in one pass. As soon as the logged commit has
/// reached a snapshot record, everything up to its index is dropped, so that only the entries
/// behind the newest usable snapshot stay in memory.
public final class LogReplay {

  private final ReplayLimits limits;
  private final long beginsAt;

  private @Nullable WalMetadata metadata;
  private HardState hardState = HardState.EMPTY;
  private EntryRun log;

  /// The log as it will be once the commit reaches a snapshot that does not continue it.
  private @Nullable EntryRun ahead;

  /// Snapshots within the log that the commit has not reached yet.
  private final List<WalSnapshot> uncommitted = new ArrayList<>();

  private Path aheadFile = Path.of("");
  private long aheadOffset;

  /// @param beginsAt index in the name of the oldest segment: what lies before it may be gone
  LogReplay(ReplayLimits limits, long beginsAt) {
    this.limits = limits;
    this.beginsAt = beginsAt;
    this.log = new EntryRun(null, limits);
  }

  void metadata(WalMetadata read, Path file, long offset) {
    if (metadata != null && !metadata.equals(read)) {
      throw new StorageException(file, offset, metadata.toString(), read.toString());
    }
    metadata = read;
  }

  void entry(Entry entry, Path file, long offset) {
    EntryRun following = ahead;
    if (following != null && entry.index() >= following.first()) {
      if (!following.put(entry, hardState.commit())) {
        throw gap(following, entry, file, offset);
      }
      if (following.entries().size() == 1) {
        aheadFile = file;
        aheadOffset = offset;
      }
      return;
    }
    ahead = null;
    // A segment's first entry is below the index in its name when a new leader overwrites entries.
    boolean followsDeleted = entry.index() > log.first() && entry.index() <= beginsAt;
    if (log.entries().isEmpty() && isBeforeTheBeginning(log.base()) && followsDeleted) {
      log = new EntryRun(null, limits);
    }
    if (!log.put(entry, hardState.commit())) {
      throw gap(log, entry, file, offset);
    }
  }

  void state(HardState read) {
    hardState = read;
    EntryRun following = ahead;
    if (following != null && following.base() != null && usable(following.base())) {
      log = following;
      ahead = null;
    }
    for (WalSnapshot snapshot : uncommitted) {
      if (usable(snapshot)) {
        startFrom(snapshot);
      }
    }
    uncommitted.removeIf(snapshot -> snapshot.index() <= read.commit());
  }

  void snapshot(WalSnapshot read, Path file, long offset) {
    Entry same = log.at(read.index());
    boolean within = same != null && same.term() == read.term();
    if (same != null && !within && read.index() <= hardState.commit()) {
      String expected = "a snapshot of term " + same.term() + " at committed entry " + read.index();
      throw new StorageException(file, offset, expected, "one of term " + read.term());
    }
    if (usable(read)) {
      startFrom(read);
    } else if (within) {
      uncommitted.add(read);
    } else {
      ahead = new EntryRun(read, limits);
    }
  }

  private boolean usable(WalSnapshot snapshot) {
    return snapshot.index() <= hardState.commit() && snapshot.index() <= limits.maxSnapshotIndex();
  }

  /// A snapshot record is written some time after its index was reached. So the oldest segment that
  /// is left may hold a snapshot record whose following entries were in deleted segments; a newer
  /// snapshot allowed that deletion.
  private boolean isBeforeTheBeginning(@Nullable WalSnapshot snapshot) {
    return snapshot != null && snapshot.index() + 1 < beginsAt;
  }

  /// Makes the snapshot the base of the log. Entries behind it stay only if they are known to
  /// follow it.
  private void startFrom(WalSnapshot snapshot) {
    if (log.base() == null
        && !log.entries().isEmpty()
        && isBeforeTheBeginning(snapshot)
        && snapshot.index() + 1 < log.first()) {
      return;
    }
    if (log.base() != null && snapshot.index() < log.base().index()) {
      return;
    }
    Entry same = log.at(snapshot.index());
    boolean follows =
        same != null ? same.term() == snapshot.term() : log.first() == snapshot.index() + 1;
    log = follows ? log.after(snapshot) : new EntryRun(snapshot, limits);
  }

  /// @param file the last segment, and `end` the offset behind its last record
  Outcome finish(Path file, long end) {
    WalSnapshot base = log.base();
    if (metadata == null) {
      throw new StorageException(file, end, "a metadata record", "none");
    }
    if (base == null) {
      String expected =
          "a snapshot record at or below index "
              + Math.min(limits.maxSnapshotIndex(), hardState.commit());
      throw new StorageException(file, end, expected, "none");
    }
    if (log.first() != base.index() + 1) {
      throw new StorageException(file, end, "entry " + (base.index() + 1), "entry " + log.first());
    }
    if (ahead != null && !ahead.entries().isEmpty()) {
      String found = "entry " + ahead.first() + " behind a snapshot that is not committed";
      throw new StorageException(aheadFile, aheadOffset, "entry " + (log.last() + 1), found);
    }
    if (hardState.commit() > log.last()) {
      String found = "last entry " + log.last();
      throw new StorageException(file, end, "entries up to commit " + hardState.commit(), found);
    }
    return new Outcome(
        metadata,
        base,
        hardState,
        List.copyOf(log.entries()),
        log.emptiedThrough(),
        log.last(),
        ahead != null);
  }

  /// @param emptiedThrough see [ReplayLimits]; 0 for none
  /// @param lastIndex of the last entry, or of the snapshot
  /// @param snapshotUnfinished whether a snapshot record was read that the commit has not reached
  ///     and the log does not hold
  public record Outcome(
      WalMetadata metadata,
      WalSnapshot snapshot,
      HardState hardState,
      List<Entry> entries,
      long emptiedThrough,
      long lastIndex,
      boolean snapshotUnfinished) {}

  private static StorageException gap(EntryRun run, Entry entry, Path file, long offset) {
    return new StorageException(
        file, offset, "entry " + (run.last() + 1) + " or lower", "entry " + entry.index());
  }
}
