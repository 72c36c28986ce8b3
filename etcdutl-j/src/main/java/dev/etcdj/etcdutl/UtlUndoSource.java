package dev.etcdj.etcdutl;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdutl.offline.OfflineException;
import dev.etcdj.etcdutl.offline.SnapshotKeys;
import dev.etcdj.etcdutl.offline.StoreLock;
import dev.etcdj.etcdutl.undo.KeyCursor;
import dev.etcdj.etcdutl.undo.LiveCluster;
import dev.etcdj.etcdutl.undo.RevisionTimes;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupRestore;
import dev.etcdj.server.backup.archive.RestoreTarget;
import dev.etcdj.server.config.ConfigException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The flags of `undo` that choose the earlier state, and the reading of that state.
final class UtlUndoSource {
  static final List<Flag> FLAGS =
      List.of(
          Flag.unsigned("revision", 0, "Go back to this revision"),
          Flag.text(
              "time",
              "",
              "Go back to this time: 2026-01-02T15:04:05Z, the output of date, or 10m for ten minutes ago"),
          Flag.text(
              "snapshot-file",
              "",
              "Read the state from this snapshot, by default at its newest revision"),
          Flag.text("backup-url", "", "Read the state from this continuous backup"),
          Flag.text("backup-s3-endpoint", "", "URL of the S3 server, if it is not AWS"),
          Flag.text(
              "backup-s3-region",
              "",
              "Region of the bucket (default: as the AWS environment says)"),
          Flag.text("backup-encryption-key-file", "", "File with the keys of an encrypted backup"),
          Flag.unsigned(
              "timeline", 0, "Timeline of the backup (default: the newest that has the state)"));

  final @Nullable Long revision;
  final @Nullable String time;
  final @Nullable Path snapshotFile;
  final @Nullable String backupUrl;
  final long timeline;
  private final UtlBackup.Location location;
  private @Nullable Instant instant;

  UtlUndoSource(Arguments line) {
    revision = line.has("revision") ? line.number("revision") : null;
    time = line.has("time") ? line.text("time") : null;
    snapshotFile = line.has("snapshot-file") ? line.path("snapshot-file") : null;
    backupUrl = line.has("backup-url") ? line.text("backup-url") : null;
    location = new UtlBackup.Location(line, List.of());
    timeline = line.number("timeline");
  }

  /// Takes the keys of the earlier state.
  interface Reader {
    void read(KeyCursor keys) throws IOException;
  }

  boolean isGiven() {
    return revision != null || time != null || snapshotFile != null;
  }

  /// Checks the flags, and fixes what a duration means before a prompt or a connection takes time.
  void resolve(Instant now) {
    UtlUndo.require(revision == null || time == null, "give either --revision or --time, not both");
    UtlUndo.require(revision == null || revision > 0, "--revision must be at least 1");
    UtlUndo.require(
        snapshotFile == null || backupUrl == null,
        "give either --snapshot-file or --backup-url, not both");
    UtlUndo.require(
        snapshotFile == null || time == null,
        "a snapshot file has no times: leave out --time to use its newest revision");
    UtlUndo.require(backupUrl == null || isGiven(), "--backup-url needs --time or --revision");
    UtlUndo.require(backupUrl == null || !backupUrl.isEmpty(), "--backup-url is empty");
    UtlUndo.require(
        backupUrl != null
            || (timeline == 0
                && (location.endpoint + location.region + location.keyFile).isEmpty()),
        "--timeline and the other flags of a backup need --backup-url");
    if (time != null) {
      instant =
          UtlBackupTime.parse(time, now, ZoneId.systemDefault()).truncatedTo(ChronoUnit.MILLIS);
      UtlUndo.require(
          !instant.isAfter(now), "--time is in the future: this machine's time is " + now);
    }
  }

  /// Prints which state the flags mean, and passes its keys under `prefix` to `reader`.
  void read(
      UtlRoot root,
      LiveCluster cluster,
      ByteString prefix,
      Path scratch,
      UtlUndoReport report,
      Reader reader)
      throws IOException, ConfigException, OfflineException {
    ResponseHeader header = cluster.header(prefix);
    root.out.printf("Cluster %x is at revision %s.\n", header.clusterId(), header.revision());
    Path file = backupUrl == null ? snapshotFile : restore(root, scratch.resolve("snapshot"));
    if (file == null) {
      reader.read(cluster.keys(prefix, inHistory(root, cluster, header.revision())));
      return;
    }
    try (StoreLock _ = root.lock(file);
        SnapshotKeys keys = new SnapshotKeys(file, scratch)) {
      long chosen =
          keys.select(
              prefix,
              revision == null ? 0 : revision,
              rows -> report.progress(() -> "reading the snapshot: " + rows + " rows"));
      if (backupUrl == null) {
        root.out.printf("Going back to revision %s of %s.\n", chosen, file);
      }
      reader.read(() -> Optional.ofNullable(keys.next()).map(KeyValue::of).orElse(null));
    }
  }

  private long inHistory(UtlRoot root, LiveCluster cluster, long newest) throws IOException {
    if (instant == null) {
      long asked = Objects.requireNonNull(revision);
      UtlUndo.require(asked <= newest, "the cluster has not reached revision " + asked);
      root.out.printf("Going back to revision %s of its history.\n", asked);
      return asked;
    }
    RevisionTimes.Moment found = RevisionTimes.find(cluster, instant, InstantSource.system());
    root.out.printf(
        "Going back to revision %s of its history (%s).\n", found.revision(), found.time());
    if (found.time().isBefore(instant)) {
      root.out.printf(
          "That is the member's last sample, %s ms before --time. For an exact state, use --revision.\n",
          Duration.between(found.time(), instant).toMillis());
    }
    return found.revision();
  }

  private Path restore(UtlRoot root, Path file) throws ConfigException, IOException {
    RestoreTarget target =
        instant == null
            ? new RestoreTarget(
                RestoreTarget.Unit.REVISION, Objects.requireNonNull(revision), timeline)
            : new RestoreTarget(RestoreTarget.Unit.TIME_MILLIS, instant.toEpochMilli(), timeline);
    try (Backup backup = location.open()) {
      BackupRestore restore =
          new BackupRestore(backup, target).onProgress(UtlBackup.progress(root));
      root.out.printf("Going back to %s of the backup.\n", restore.intoSnapshotFile(file).point());
    }
    return file;
  }
}
