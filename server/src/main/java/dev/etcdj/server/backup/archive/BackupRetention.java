package dev.etcdj.server.backup.archive;

import java.io.IOException;
import java.util.List;

/// Deletes the objects that only states before a given time need.
public final class BackupRetention {
  /// A week's log has 600,000 objects, whose names would not fit into a small member's heap.
  private static final int PAGE_NAMES = 2_000;

  private BackupRetention() {}

  /// Keeps the newest complete snapshot from before `cutoffMillis`, and everything after it. If
  /// there is none, it deletes nothing.
  public static void expire(Backup backup, long cutoffMillis) throws IOException {
    List<SnapshotManifest> snapshots = backup.snapshots(_ -> {});
    // A clock that was once behind must not expire the snapshots before that time.
    List<SnapshotManifest> old =
        snapshots.stream().takeWhile(one -> one.point().timeMillis() <= cutoffMillis).toList();
    for (SnapshotManifest base : old.reversed()) {
      if (isComplete(backup, base)) {
        deleteBefore(backup, Backup.digits(base.sequence()));
        return;
      }
    }
  }

  private static boolean isComplete(Backup backup, SnapshotManifest snapshot) throws IOException {
    long found = 0;
    String after = Backup.digits(snapshot.sequence());
    String before = Backup.digits(snapshot.sequence() + 1);
    for (List<String> page = page(backup, Backup.PARTS, after, before);
        !page.isEmpty();
        page = page(backup, Backup.PARTS, page.getLast(), before)) {
      found += page.stream().filter(name -> name.matches("[0-9]{16}-[0-9]{8}")).count();
    }
    return found == snapshot.contents().parts();
  }

  /// Manifests go first, so that no snapshot is listed that cannot be restored.
  private static void deleteBefore(Backup backup, String firstKept) throws IOException {
    for (String folder : List.of(Backup.SNAPSHOTS, Backup.PARTS, Backup.LOG)) {
      for (List<String> page = page(backup, folder, "", firstKept);
          !page.isEmpty();
          page = page(backup, folder, page.getLast(), firstKept)) {
        for (String name : page) {
          if (name.matches("[0-9]{16}([-.].*)?")) {
            backup.store().delete(folder + "/" + name);
          }
        }
      }
    }
  }

  /// Returns the first names between `after` and `before`.
  private static List<String> page(Backup backup, String folder, String after, String before)
      throws IOException {
    return backup.store().list(folder, after, PAGE_NAMES).stream()
        .filter(name -> name.compareTo(before) < 0)
        .toList();
  }
}
