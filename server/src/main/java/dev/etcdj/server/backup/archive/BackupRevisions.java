package dev.etcdj.server.backup.archive;

import dev.etcdj.server.durable.RecoveryRevision;
import java.io.IOException;

/// Tells which revisions the clusters of a backup have used, so that a recovery can go above them.
///
/// The log alone cannot tell: a recovered cluster may be lost before its first upload, and a later
/// timeline may have lower revisions. So recoveries leave objects in `revisions/`, which never
/// expire.
public final class BackupRevisions {
  /// More revisions than a cluster can have used after its last upload.
  public static final long MARGIN = RecoveryRevision.BUMP;

  private static final String FOLDER = "revisions";
  private static final String NAME = "[0-8][0-9]{18}";

  private BackupRevisions() {}

  /// Returns the highest revision that the backup knows of, or 0 if it is empty.
  public static long highest(Backup backup) throws IOException {
    long highest = 0;
    for (String name : backup.store().list(FOLDER, "", Integer.MAX_VALUE)) {
      highest = name.matches(NAME) ? Math.max(highest, Long.parseLong(name)) : highest;
    }
    // Format 1 has only the snapshots to tell of older timelines.
    for (SnapshotManifest snapshot : backup.readableSnapshots()) {
      highest = Math.max(highest, snapshot.point().revision());
    }
    LogHeader head = backup.newestHeader();
    return head == null ? highest : Math.max(highest, head.end().revision());
  }

  /// Returns the revision at which a cluster of several restored members begins. It depends neither
  /// on a clock nor on the last few uploads, so that each member's restore gives the same.
  public static long roundedAbove(long highest) {
    return (highest / MARGIN + 2) * MARGIN;
  }

  /// Records that clients may see `revision`. It is durable on return.
  public static void reserve(Backup backup, long revision) throws IOException {
    String digits = Long.toString(revision);
    String name = FOLDER + "/" + "0".repeat(19 - digits.length()) + digits;
    var _ = backup.store().create(name, new byte[] {'\n'});
  }
}
