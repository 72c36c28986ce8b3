package dev.etcdj.server.backup.archive;

import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/// The result of reading every object that a restore could need.
///
/// @param ranges what can be restored, oldest first
/// @param isNewestRestorable whether the last range leads to the end of the log
/// @param problems one line for each missing or damaged object, and for each gap
public record BackupVerification(
    List<Backup.Range> ranges, boolean isNewestRestorable, List<String> problems) {
  /// @throws IOException if the store cannot be read, or the key does not fit
  public static BackupVerification of(Backup backup, BackupProgress progress) throws IOException {
    Set<String> problems = new LinkedHashSet<>();
    List<Backup.Range> ranges = new ArrayList<>();
    // It is read first, because a running cluster appends meanwhile.
    LogHeader head = backup.newestHeader();
    boolean endsInDamage = false;
    for (SnapshotManifest snapshot : backup.snapshots(e -> problems.add(e.getMessage()))) {
      long total = snapshot.contents().bytes();
      try {
        backup.download(
            snapshot,
            OutputStream.nullOutputStream(),
            bytes -> progress.at(BackupProgress.Step.DOWNLOAD, bytes, total));
      } catch (DamagedObjectException e) {
        problems.add(e.getMessage());
        continue;
      }
      BackupPoint walked = ranges.isEmpty() ? null : ranges.getLast().end();
      if (walked != null
          && walked.timeline() == snapshot.point().timeline()
          && walked.index() > snapshot.point().index()) {
        ranges.add(new Backup.Range(snapshot, walked));
        continue;
      }
      try (LogWalk walk = new LogWalk(backup, snapshot)) {
        while (walk.next() != null) {
          progress.at(BackupProgress.Step.REPLAY, walk.end().revision(), 0);
        }
        walk.damage().forEach(e -> problems.add(e.getMessage()));
        ranges.add(new Backup.Range(snapshot, walk.end()));
        endsInDamage = walk.obstacle() != null;
      }
    }
    BackupPoint reached = ranges.isEmpty() ? null : ranges.getLast().end();
    boolean isNewestRestorable =
        reached != null
            && (head == null
                || reached.timeline() > head.end().timeline()
                || (reached.timeline() == head.end().timeline()
                    && reached.index() >= head.end().index()));
    if (reached != null && head != null && !isNewestRestorable && problems.isEmpty()) {
      problems.add(
          "the log goes on to "
              + head.end()
              + ", but the snapshot that leads there is missing or still being uploaded");
    }
    return new BackupVerification(
        List.copyOf(ranges), isNewestRestorable && !endsInDamage, List.copyOf(problems));
  }
}
