package dev.etcdj.server.backup.archive;

import dev.etcdj.server.durable.RecoveryRevision;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Tells which revisions the clusters of a backup have used, so that a recovery can go above them.
///
/// The log alone cannot tell: a recovered cluster may be lost before its first upload, and a later
/// timeline may have lower revisions. So recoveries leave objects in `revisions/`, which never
/// expire.
public final class BackupRevisions {
  private static final Logger LOG = LoggerFactory.getLogger(BackupRevisions.class);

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

  /// Whether a new, empty cluster would tell clients that keys of the backup are gone.
  public static boolean hasWrites(Backup backup) throws IOException {
    return highest(backup) > 1;
  }

  /// Returns the revision that a restore of the newest state gives, or 0 unless that state is of a
  /// timeline that the member with these claims has written.
  public static long newestOwn(Backup backup, List<TimelineClaim> claims) throws IOException {
    SnapshotManifest snapshot = backup.newestSnapshot(_ -> {});
    return snapshot != null && claims.contains(TimelineClaim.owner(snapshot.timelineId()))
        ? backup.newest().map(BackupPoint::revision).orElse(0L)
        : 0;
  }

  /// Chooses and records the revision of a recovered quorum, which an object store that fails must
  /// not prevent. A copy records nothing, because the backup may be the original's.
  ///
  /// @param known the highest revision of any member
  public static long raise(Backup backup, long known, long clusterId, InstantSource clock) {
    long highest = known;
    try {
      highest = Math.max(known, highest(backup));
    } catch (IOException e) {
      LOG.atWarn().addKeyValue("error", e.getMessage()).log("cannot read the backup's revisions");
    }
    long revision = RecoveryRevision.above(highest, clock.millis());
    if (!CopyIds.isCopy(clusterId)) {
      tryReserve(backup, revision);
    }
    return revision;
  }

  /// As [#reserve], but a failure is only logged. The member tries again when it runs.
  private static void tryReserve(Backup backup, long revision) {
    try {
      reserve(backup, revision);
    } catch (IOException e) {
      LOG.atWarn()
          .addKeyValue("error", e.getMessage())
          .log("cannot record the new revision in the backup");
    }
  }

  /// Records that clients may see `revision`. It is durable on return.
  public static void reserve(Backup backup, long revision) throws IOException {
    String digits = Long.toString(revision);
    String name = FOLDER + "/" + "0".repeat(19 - digits.length()) + digits;
    var _ = backup.store().create(name, new byte[] {'\n'});
  }
}
