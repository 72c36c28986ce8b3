package dev.etcdj.server.backup.archive;

import java.io.IOException;
import java.util.List;

/// Deletes the objects that only states older than the retention need.
///
/// Age is the time for which members have followed the backup, by their monotonic clocks. So a wall
/// clock that jumps ahead deletes nothing, and nothing ages while the cluster is down.
public final class BackupRetention {
  private BackupRetention() {}

  /// Keeps the newest complete snapshot that is at least `retentionMillis` older than the newest,
  /// and everything after it. If there is none, it deletes nothing.
  public static void expire(Backup backup, long retentionMillis) throws IOException {
    List<SnapshotManifest> snapshots = backup.readableSnapshots();
    long ageMillis = 0;
    for (int at = snapshots.size() - 2; at >= 0; at--) {
      SnapshotManifest base = snapshots.get(at);
      // A writer of format 1 sets the count back to 0.
      ageMillis += Math.max(0, snapshots.get(at + 1).elapsedMillis() - base.elapsedMillis());
      if (ageMillis >= retentionMillis && isComplete(backup, base)) {
        deleteBefore(backup, Backup.digits(base.sequence()));
        return;
      }
    }
  }

  private static boolean isComplete(Backup backup, SnapshotManifest snapshot) throws IOException {
    try {
      backup.requireParts(snapshot);
      return true;
    } catch (DamagedObjectException _) {
      return false;
    }
  }

  /// Manifests go first, so that no snapshot is listed that cannot be restored.
  private static void deleteBefore(Backup backup, String firstKept) throws IOException {
    for (String folder : List.of(Backup.SNAPSHOTS, Backup.PARTS, Backup.LOG)) {
      for (List<String> page = backup.page(folder, "", firstKept);
          !page.isEmpty();
          page = backup.page(folder, page.getLast(), firstKept)) {
        for (String name : page) {
          if (name.matches("[0-9]{16}([-.].*)?")) {
            backup.store().delete(folder + "/" + name);
          }
        }
      }
    }
  }
}
