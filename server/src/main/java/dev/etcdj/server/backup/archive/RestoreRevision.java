package dev.etcdj.server.backup.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.etcdj.server.config.BackupConfig;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.RecoveryRevision;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Chooses the revision for `etcdutl-j backup restore`, by the rule of [RecoveryRevision].
///
/// If several members are restored, each by a command of its own, they must all get the revision
/// that the first has chosen. They find it in the backup:
///
/// ```
/// restores/<number>              the revision, the cluster ID and the restored point
/// restores/<number>-<member ID>  this member has taken it, so its next restore is a new one
/// ```
public final class RestoreRevision {
  private static final Logger LOG = LoggerFactory.getLogger(RestoreRevision.class);
  private static final String FOLDER = "restores";
  private static final int MAX_BYTES = 256;

  /// Two are needed, and one more for each other restore that runs at the same time.
  private static final int MAX_ROUNDS = 16;

  private RestoreRevision() {}

  /// False for root in another user's backup directory: the members could not write to a folder
  /// that it makes there.
  public static boolean mayReserve(BackupConfig config) throws IOException {
    URI url = config.url();
    if (url == null
        || !url.getScheme().equals("file")
        || !"root".equals(System.getProperty("user.name"))) {
      return true;
    }
    Path log = Path.of(url).resolve(Backup.LOG);
    return !Files.exists(log) || Files.getOwner(log).getName().equals("root");
  }

  /// Call it after the replay, so that a restore that fails records nothing.
  ///
  /// @param reserves whether to record the result in [BackupRevisions]
  public static long choose(
      Backup backup, InitialCluster cluster, BackupPoint point, long nowMillis, boolean reserves)
      throws IOException {
    long highest = Math.max(point.revision(), BackupRevisions.highest(backup));
    long revision;
    try {
      revision =
          cluster.members().size() == 1
              ? RecoveryRevision.above(highest, nowMillis)
              : agree(backup, cluster, point, highest, nowMillis);
    } catch (IOException e) {
      LOG.atWarn()
          .addKeyValue("error", e.getMessage())
          .addKeyValue("remedy", "restore one member, and let the others join it")
          .log("cannot write to the backup, so a second restore would use the same revisions");
      // This depends neither on a clock nor on the last few uploads.
      return (highest / RecoveryRevision.BUMP + 2) * RecoveryRevision.BUMP;
    }
    if (reserves) {
      BackupRevisions.tryReserve(backup, revision);
    }
    return revision;
  }

  private static long agree(
      Backup backup, InitialCluster cluster, BackupPoint point, long highest, long nowMillis)
      throws IOException {
    String subject = " %x %s %s\n".formatted(cluster.clusterId(), point.timeline(), point.index());
    for (int round = 0; round < MAX_ROUNDS; round++) {
      long number =
          Backup.sequencesIn(backup.store().list(FOLDER, "", Integer.MAX_VALUE)).stream()
              .reduce(0L, Math::max);
      String name = Backup.name(FOLDER, number);
      byte[] bytes = backup.store().get(name, MAX_BYTES);
      String text = bytes == null ? "" : new String(bytes, UTF_8);
      long last = text.matches("[0-9]{1,18} .*\n") ? Long.parseLong(text.split(" ", 2)[0]) : 0;
      String taken = "%s-%x".formatted(name, cluster.self());
      if (text.equals(last + subject) && last >= highest && backup.store().get(taken, 1) == null) {
        // Only this member writes that name. A repeated request finds its own object there.
        var _ = backup.store().create(taken, new byte[] {'\n'});
        return last;
      }
      long next = RecoveryRevision.above(Math.max(highest, last), nowMillis);
      var _ =
          backup.store().create(Backup.name(FOLDER, number + 1), (next + subject).getBytes(UTF_8));
    }
    throw new IOException("the objects in " + FOLDER + "/ keep changing, or are not stored");
  }
}
