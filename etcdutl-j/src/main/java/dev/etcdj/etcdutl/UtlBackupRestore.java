package dev.etcdj.etcdutl;

import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.BackupRestore;
import dev.etcdj.server.backup.archive.DamagedObjectException;
import dev.etcdj.server.backup.archive.RestoreTarget;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.durable.StartException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// `backup restore`: turns its flags into a [RestoreTarget], and runs a [BackupRestore].
@Command(
    name = "restore",
    customSynopsis = "--backup-url {url} (--data-dir {dir} | --snapshot-file {file}) [flags]",
    description = "Restores a state of a backup to a data directory or a snapshot file")
final class UtlBackupRestore implements UtlCommand {
  @Mixin UtlBackup.Location location = new UtlBackup.Location();
  @Mixin UtlNewMember member = new UtlNewMember();

  @Option(
      names = "--revision",
      paramLabel = "uint",
      converter = UtlValues.Unsigned.class,
      description = "Revision to restore (default: the newest state)")
  long revision;

  @Option(
      names = "--snapshot-file",
      paramLabel = "string",
      description = "Path of a new snapshot file, which etcd's tools can read")
  Path snapshotFile = UtlCommands.NO_PATH;

  @Option(
      names = "--time",
      paramLabel = "string",
      description = "Restore the state at this time, such as 2026-01-02T15:04:05Z")
  String time = "";

  @Option(
      names = "--timeline",
      paramLabel = "uint",
      converter = UtlValues.Unsigned.class,
      description = "Timeline of --revision or --time (default: the newest that begins before it)")
  long timeline;

  @Override
  public void run(UtlRoot root) throws UtlFailure, ConfigException, IOException {
    boolean json = UtlBackup.isJson(root);
    boolean toFile = !snapshotFile.equals(UtlCommands.NO_PATH);
    require(
        toFile == member.dataDir.equals(UtlCommands.NO_PATH),
        "give either --data-dir or --snapshot-file");
    require(revision == 0 || time.isEmpty(), "give either --revision or --time, not both");
    require(
        timeline == 0 || revision > 0 || !time.isEmpty(), "--timeline needs --revision or --time");
    require(!toFile || member.bump() == 0, "--bump-revision needs --data-dir");
    try (Backup backup = location.open()) {
      BackupRestore restore =
          new BackupRestore(backup, target(backup)).onProgress(UtlBackup.progress(root));
      BackupPoint point =
          toFile
              ? restore.intoSnapshotFile(snapshotFile)
              : restore.intoDataDir(member.config(), member.bump());
      root.out.print((json ? UtlBackup.json(point) : "Restored " + point) + "\n");
    } catch (StartException e) {
      throw UtlNewMember.refused(e);
    }
  }

  private RestoreTarget target(Backup backup) throws UtlFailure, IOException {
    if (revision > 0) {
      return new RestoreTarget(RestoreTarget.Unit.REVISION, revision, timeline);
    }
    try {
      if (!time.isEmpty()) {
        long millis = OffsetDateTime.parse(time).toInstant().toEpochMilli();
        return new RestoreTarget(RestoreTarget.Unit.TIME_MILLIS, millis, timeline);
      }
      return RestoreTarget.at(backup.newest().orElseThrow(location::empty));
    } catch (DateTimeParseException | ArithmeticException e) {
      throw new UtlFailure(
          UtlFailure.BAD_ARGUMENTS, "--time must be a time such as 2026-01-02T15:04:05Z");
    } catch (DamagedObjectException e) {
      throw new UtlFailure(
          UtlFailure.ERROR,
          "cannot restore the newest state: "
              + e.getMessage()
              + backup
                  .lastReachable()
                  .map(point -> "; the last point that can be reached is " + point)
                  .orElse(""));
    }
  }

  private static void require(boolean holds, String otherwise) throws UtlFailure {
    if (!holds) {
      throw new UtlFailure(UtlFailure.BAD_ARGUMENTS, otherwise);
    }
  }
}
