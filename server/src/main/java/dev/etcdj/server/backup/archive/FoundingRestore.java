package dev.etcdj.server.backup.archive;

import dev.etcdj.mvcc.backend.ZstdLibrary;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.server.backup.archive.RestorePlan.Restored;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.RecoveryRevision;
import dev.etcdj.server.durable.StartException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Restores the newest state of the backup for a member that forms a cluster with `--auto-join`.
///
/// The message of each `IOException` names its cause and the step that ends it.
public final class FoundingRestore {
  private static final Logger LOG = LoggerFactory.getLogger(FoundingRestore.class);

  /// A cluster that was lost a moment ago leaves a younger backup.
  private static final Duration STALE_AGE = Duration.ofMinutes(10);

  private FoundingRestore() {}

  /// What the founder restores.
  ///
  /// @param newRevision above all revisions that clients may have seen
  public record Plan(RestoreTarget target, long newRevision) {}

  /// Does nothing if backup is off, or if the object store says that it holds no backup.
  ///
  /// @param config lists the member alone
  /// @throws IOException if it is unknown whether there is a backup, or it cannot be restored
  public static void run(ServerConfig config) throws IOException, StartException {
    URI url = config.backup().url();
    if (url == null) {
      return;
    }
    if (url.getScheme().equals("file") && !Files.isDirectory(Path.of(url))) {
      throw new IOException(
          url + " is not a directory; mount it, or create it if there is no backup yet");
    }
    try {
      ZstdLibrary.load(Files.createDirectories(config.storage().dataDir()));
    } catch (StorageException e) {
      throw new StartException(String.valueOf(e.getMessage()), e);
    }
    InstantSource clock = InstantSource.system();
    try (Backup backup = Backup.open(config.backup())) {
      Plan plan = plan(backup, clock.millis()).orElse(null);
      if (plan == null) {
        LOG.atInfo().addKeyValue("backup-url", url).log("auto-join: the backup is empty");
        return;
      }
      LOG.atInfo().addKeyValue("backup-url", url).log("auto-join: restoring the backup");
      Restored restored;
      try {
        restored =
            new BackupRestore(backup, plan.target())
                .takingOver()
                // They are the newest that can be reached.
                .restoringUsers(true)
                .intoDataDir(config, point -> plan.newRevision() - point.revision());
      } catch (UnreachableTargetException e) {
        throw withRemedy(e);
      }
      report(restored, plan, clock.millis());
    }
  }

  /// Returns nothing if the backup holds no write. It only reads.
  public static Optional<Plan> plan(Backup backup, long nowMillis) throws IOException {
    Optional<BackupPoint> newest;
    try {
      newest = backup.newest();
    } catch (DamagedObjectException e) {
      throw withRemedy(e);
    }
    LogHeader head = backup.newestHeader();
    if (newest.isEmpty()) {
      requireNoWrites(backup, head);
      return Optional.empty();
    }
    requireNoRecentUpload(head, nowMillis);
    return Optional.of(
        new Plan(
            RestoreTarget.at(newest.get()),
            RecoveryRevision.above(BackupRevisions.highest(backup), nowMillis)));
  }

  /// Only the operator may decide to stop a cluster that uploads. Its URL may be here by mistake.
  private static void requireNoRecentUpload(@Nullable LogHeader head, long nowMillis)
      throws IOException {
    if (head != null
        && Math.abs(nowMillis - head.end().timeMillis())
            < TimeUnit.NANOSECONDS.toMillis(head.silenceNanos())) {
      throw new IOException(
          "a cluster has just uploaded to the backup; if that goes on for more than 40 s, give this"
              + " cluster a --backup-url of its own");
    }
  }

  /// Only the operator may decide to give up the writes behind a damaged object.
  private static IOException withRemedy(IOException damage) {
    return new IOException(
        damage.getMessage()
            + "; to accept an older state, run `etcdutl-j backup restore --take-over --revision` into this"
            + " member's data directory",
        damage);
  }

  /// Only the operator may decide that an empty cluster replaces one that had keys.
  private static void requireNoWrites(Backup backup, @Nullable LogHeader head) throws IOException {
    if (head == null ? !backup.logSequences(0).isEmpty() : head.end().revision() > 1) {
      throw new IOException(
          "the backup holds the log of a cluster but no snapshot; to start an empty cluster, use"
              + " another --backup-url");
    }
  }

  private static void report(Restored restored, Plan plan, long nowMillis) {
    Duration age = restored.age(nowMillis);
    BackupPoint beyond = restored.beyond();
    boolean isStale = age.compareTo(STALE_AGE) > 0;
    (isStale ? LOG.atWarn() : LOG.atInfo())
        .addKeyValue("restored", restored.point().toString())
        .addKeyValue("age-seconds", age.toSeconds())
        .addKeyValue("beyond", beyond == null ? "nothing" : beyond.toString())
        .addKeyValue("new-revision", plan.newRevision())
        .log(
            isStale
                ? "auto-join: restored an old state; if the cluster ran later than that, it used"
                    + " another --backup-url or was not backed up"
                : "auto-join: restored the backup");
    if (beyond != null) {
      // After a gap or a restore, the log runs ahead until the next snapshot is complete.
      LOG.atWarn()
          .addKeyValue("end-of-log", beyond.toString())
          .log("auto-join: the backup has newer writes, but no snapshot leads to them");
    }
  }
}
