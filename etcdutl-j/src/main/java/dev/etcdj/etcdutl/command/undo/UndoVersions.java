package dev.etcdj.etcdutl.command.undo;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.etcdutl.command.CommandContext;
import dev.etcdj.etcdutl.command.backup.ProgressLines;
import dev.etcdj.etcdutl.offline.OfflineException;
import dev.etcdj.etcdutl.offline.SnapshotKeys;
import dev.etcdj.etcdutl.offline.StoreLock;
import dev.etcdj.etcdutl.undo.LiveCluster;
import dev.etcdj.mvcc.StoreEvent;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.BackupRestore;
import dev.etcdj.server.backup.archive.BackupRestore.Versions;
import dev.etcdj.server.backup.archive.RestoreTarget;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/// Reads the versions of all keys from a snapshot file or a backup, for `undo`.
final class UndoVersions {
  /// Receives the versions in revision order.
  interface Visitor {
    /// @param isWrite false for what a compaction has left of the earlier writes
    /// @param time null if the source does not have it
    void visit(KeyValue version, boolean isWrite, @Nullable Instant time);
  }

  /// The source had every state from revision `oldest` to `newest`.
  ///
  /// @param members IDs of the members that the source names
  record Extent(long oldest, long newest, Set<Long> members) {
    boolean isOfOtherMembers(LiveCluster cluster) {
      return !members.isEmpty() && Collections.disjoint(members, cluster.memberIds());
    }
  }

  private final CommandContext context;
  private final Visitor visitor;

  /// The versions up to this revision are not passed on as writes.
  private long known;

  UndoVersions(CommandContext context, Visitor visitor) {
    this.context = context;
    this.visitor = visitor;
  }

  Extent ofSnapshot(Path file, UndoReport report) throws IOException, OfflineException {
    try (StoreLock _ = context.lock(file);
        SnapshotKeys keys = new SnapshotKeys(file)) {
      known = keys.oldest();
      long newest =
          keys.read(
              row -> {
                visitor.visit(KeyValue.of(row), row.getModRevision() > known, null);
                report.progress(() -> "reading the snapshot: revision " + row.getModRevision());
              });
      return new Extent(known, newest, keys.memberIds());
    }
  }

  /// Reads from the last snapshot before `target`; see [BackupRestore#readVersions].
  Versions ofBackup(
      Backup backup,
      RestoreTarget target,
      Path scratch,
      BiPredicate<BackupPoint, BackupPoint> goesOn)
      throws IOException {
    Versions read =
        new BackupRestore(backup, target)
            .onProgress(new ProgressLines(context.err))
            .readVersions(scratch, goesOn, new BackupVisitor());
    known = read.newest();
    return read;
  }

  /// Reads a timeline from its last snapshot before `since`, or its first one, to its end.
  ///
  /// @param timeline 0 for the newest
  Extent ofBackupSince(Backup backup, long timeline, Instant since, Path scratch)
      throws IOException {
    List<BackupPoint> all =
        backup
            .ranges(damage -> context.err.print("Warning: " + damage.getMessage() + "\n"))
            .stream()
            .map(range -> range.snapshot().point())
            .toList();
    List<BackupPoint> starts =
        all.stream()
            .filter(
                point -> point.timeline() == (timeline == 0 ? all.getLast().timeline() : timeline))
            .toList();
    if (starts.isEmpty()) {
      throw new IOException(
          "the backup has no snapshot" + (timeline == 0 ? "" : " of timeline " + timeline));
    }
    BackupPoint start =
        starts.stream()
            .filter(point -> point.timeMillis() <= since.toEpochMilli())
            .reduce(starts.getFirst(), (_, later) -> later);
    Versions first = ofBackup(backup, RestoreTarget.at(start), scratch, (_, _) -> true);
    // After a gap in the log, the next snapshot goes on.
    for (BackupPoint later : starts) {
      long end = known;
      if (later.revision() > end) {
        long oldest = ofBackup(backup, RestoreTarget.at(later), scratch, (_, _) -> true).oldest();
        if (oldest > end) {
          context.out.printf("The backup lacks revisions %s to %s.\n", end + 1, oldest);
        }
      }
    }
    return new Extent(first.oldest(), known, first.members());
  }

  private final class BackupVisitor implements BackupRestore.VersionVisitor {
    @Override
    public void begin(long oldest) {
      known = Math.max(known, oldest);
    }

    @Override
    public void visit(StoreEvent event, long timeMillis) {
      long revision = event.revision().main();
      try {
        KeyValue version =
            KeyValue.of(
                dev.etcdj.proto.mvccpb.KeyValue.newBuilder()
                    .mergeFrom(event.keyValue())
                    .setModRevision(revision)
                    .build());
        visitor.visit(
            version, revision > known, timeMillis == 0 ? null : Instant.ofEpochMilli(timeMillis));
      } catch (InvalidProtocolBufferException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
