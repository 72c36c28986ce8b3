package dev.etcdj.server.durable;

import dev.etcdj.proto.check.StorageException;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.raft.log.LogReader;
import dev.etcdj.raft.log.MemoryLog;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalRecovery;
import dev.etcdj.wal.record.WalMetadata;
import dev.etcdj.wal.record.WalSnapshot;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/// The log as raft continues it.
///
/// @param memory has the newest snapshot record of the WAL, and the entries after `applied` as far
///     as they were loaded
/// @param applied index up to which the store already holds the effects
/// @param compactedIndex the WAL holds the entries above it, and may send them to followers
/// @param appliedChanges the configuration changes after the snapshot record, up to `applied`
/// @param promised whether a term was ever made durable; without one, nobody was promised anything
public record MemberLog(
    Wal wal,
    WalMetadata metadata,
    MemoryLog memory,
    long applied,
    long compactedIndex,
    List<Entry> appliedChanges,
    boolean promised) {

  /// A log that was just made, with what it begins with.
  static MemberLog fresh(Wal wal, WalMetadata metadata, List<Entry> entries, HardState state) {
    MemoryLog memory = new MemoryLog();
    memory.append(entries);
    memory.setHardState(state);
    return new MemberLog(wal, metadata, memory, 0, 0, List.of(), !state.isEmpty());
  }

  /// What to do with a member that has lost a part of its log.
  public static final String REPLACE_MEMBER =
      "remove this member from the cluster, add it again (etcdctl member remove, member add) and"
          + " start it with a new data directory and --initial-cluster-state=existing";

  /// The same, where the others can still give it its data.
  public static final String REPAIR_MEMBER =
      "run `etcdutl-j refetch` on its data directory and start it again, or " + REPLACE_MEMBER;

  private static final String LIVE_COPY =
      "; a file copy of a running member is not consistent, so copy with `etcdctl snapshot save`";

  /// How a [StorageException] says that what lies there is not what was written.
  private static final Pattern DAMAGE = Pattern.compile("expected .*, found |damaged");

  /// What to do about `failed`: for damaged data only, else nothing.
  public static String remedy(StorageException failed) {
    return DAMAGE.matcher(String.valueOf(failed.getMessage())).find()
        ? LIVE_COPY
            + "; to repair it, "
            + REPAIR_MEMBER
            + "; where there are no others, restore a backup"
        : "";
  }

  /// Joins what the log and the store recovered.
  ///
  /// The store may be ahead of the commit index that the log last wrote, because a bare commit is
  /// not synced; what it applied was committed all the same.
  ///
  /// @param dir where the log lies, for messages
  /// @param consistentIndex last index whose effects the store holds
  /// @param storedTerm the term of that entry
  /// @param confState the configuration that the store's member records describe (RAFT-126)
  /// @throws StartException when log and store do not belong together
  static MemberLog recovered(
      Path dir, WalRecovery recovery, long consistentIndex, long storedTerm, ConfState confState)
      throws StartException {
    WalSnapshot mark = recovery.snapshot();
    if (consistentIndex < mark.index()) {
      throw new StartException(
          "failed to find database snapshot file: the WAL in %s begins after index %d, the store ends at %d%s; %s"
              .formatted(dir, mark.index(), consistentIndex, LIVE_COPY, REPAIR_MEMBER));
    }
    MemoryLog memory = new MemoryLog();
    if (mark.index() > 0) {
      memory.applySnapshot(new Snapshot(mark.index(), mark.term(), mark.confState(), Bytes.EMPTY));
    }
    memory.append(recovery.entries());
    if (consistentIndex > memory.lastIndex()) {
      throw new StartException(
          "the WAL in %s ends at index %d, the store holds the effects of index %d: entries were lost%s; %s"
              .formatted(dir, memory.lastIndex(), consistentIndex, LIVE_COPY, REPAIR_MEMBER));
    }
    HardState hard = recovery.hardState();
    // A disk that lost writes can bring back overwritten entries, which followers would be sent.
    if (consistentIndex > Math.max(hard.commit(), mark.index())
        && memory.term(consistentIndex) instanceof LogReader.Term(long term)
        && term != storedTerm) {
      throw new StartException(
          "the WAL in %s has term %d at index %d, the store holds the effects of term %d: entries were lost%s; %s"
              .formatted(dir, term, consistentIndex, storedTerm, LIVE_COPY, REPAIR_MEMBER));
    }
    if (consistentIndex > 0) {
      memory.setConfState(confState);
    }
    memory.compact(Math.max(consistentIndex, recovery.emptiedThrough()));
    List<Entry> changes =
        recovery.entries().stream()
            .filter(entry -> entry.type() != EntryType.NORMAL && entry.index() <= consistentIndex)
            .toList();
    memory.setHardState(
        new HardState(hard.term(), hard.vote(), Math.max(hard.commit(), consistentIndex)));
    boolean promised = !hard.isEmpty() || consistentIndex > 0;
    long compacted = recovery.compactedIndex();
    return new MemberLog(
        recovery.wal(), recovery.metadata(), memory, consistentIndex, compacted, changes, promised);
  }

  /// Reads the newest applied entries after the snapshot record, about `maxBytes` of them. Call it
  /// before the member runs. It blocks.
  ///
  /// @throws StorageException if the WAL cannot be read
  public List<Entry> readApplied(long maxBytes) {
    long from =
        Math.max(memory.snapshot().index() + 1, wal.reader().firstWithin(applied, maxBytes));
    return wal.reader().read(from, applied + 1, Long.MAX_VALUE);
  }
}
