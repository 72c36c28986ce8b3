package dev.etcdj.server.durable.backup;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;

/// Deletes the objects that only states before a given time need.
public final class BackupRetention {
  private BackupRetention() {}

  /// Keeps the newest complete snapshot from before `cutoffMillis`, and everything after it. If
  /// there is none, it deletes nothing.
  public static void expire(Backup backup, long cutoffMillis) throws IOException {
    List<SnapshotManifest> snapshots = backup.snapshots(_ -> {});
    // A clock that was once behind must not expire the snapshots before that time.
    List<SnapshotManifest> old =
        snapshots.stream().takeWhile(one -> one.point().timeMillis() <= cutoffMillis).toList();
    if (old.isEmpty()) {
      return;
    }
    Set<String> parts = new HashSet<>();
    backup.store().list(Backup.PARTS, "").forEach(name -> parts.add(Backup.PARTS + "/" + name));
    for (SnapshotManifest base : old.reversed()) {
      if (LongStream.range(0, base.contents().parts())
          .allMatch(number -> parts.contains(Backup.partName(base.sequence(), number)))) {
        deleteBefore(backup.store(), Backup.digits(base.sequence()));
        return;
      }
    }
  }

  /// Manifests go first, so that no snapshot is listed that cannot be restored.
  private static void deleteBefore(ObjectStore store, String firstKept) throws IOException {
    for (String folder : List.of(Backup.SNAPSHOTS, Backup.PARTS, Backup.LOG)) {
      for (String name : store.list(folder, "")) {
        if (name.matches("[0-9]{16}([-.].*)?") && name.compareTo(firstKept) < 0) {
          store.delete(folder + "/" + name);
        }
      }
    }
  }
}
