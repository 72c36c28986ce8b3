package dev.etcdj.etcdutl.command.backup;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.mvcc.backend.ZstdLibrary;
import dev.etcdj.server.backup.archive.Backup;
import dev.etcdj.server.backup.archive.DamagedObjectException;
import dev.etcdj.server.backup.archive.RestoreTarget;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// The flags that say where a backup is. They are the server's.
public final class BackupLocation {
  /// The flags besides `--backup-url`.
  public static final List<Flag> ACCESS_FLAGS =
      List.of(
          Flag.text("backup-s3-endpoint", "", "URL of the S3 server, if it is not AWS"),
          Flag.text(
              "backup-s3-region",
              "",
              "Region of the bucket (default: as the AWS environment says)"),
          Flag.text("backup-encryption-key-file", "", "File with the keys of an encrypted backup"));

  private static final Flag URL =
      Flag.text(
          "backup-url",
          "",
          "Required. Location of the backup: s3://bucket/prefix, gs://bucket/prefix or a directory");

  static final List<Flag> FLAGS = Stream.concat(Stream.of(URL), ACCESS_FLAGS.stream()).toList();

  private final Arguments line;

  public BackupLocation(Arguments line) {
    this.line = line;
  }

  /// Returns the location for a command that takes no arguments.
  static BackupLocation withoutArguments(Arguments line) {
    if (line.size() > 0) {
      throw new Failure(Failure.BAD_ARGS, "unexpected argument \"" + line.at(0) + "\"");
    }
    return new BackupLocation(line);
  }

  String url() {
    return line.text("backup-url");
  }

  public Backup open() throws ConfigException, IOException {
    String endpoint = line.text("backup-s3-endpoint");
    String region = line.text("backup-s3-region");
    ZstdLibrary.load(Path.of("").toAbsolutePath());
    return Backup.openRetrying(
        ServerConfig.builder()
            .backup(backup -> backup.url(url()).s3Endpoint(endpoint).s3Region(region))
            .backup(backup -> backup.keyFile(line.pathOrNull("backup-encryption-key-file")))
            .build()
            .backup(),
        notice -> System.err.print(notice + "\n"));
  }

  /// Returns the newest state that a snapshot leads to.
  RestoreTarget newest(Backup backup) throws IOException {
    try {
      return RestoreTarget.at(backup.newest().orElseThrow(this::empty));
    } catch (DamagedObjectException e) {
      throw new Failure(
          Failure.ERROR,
          "cannot restore the newest state: "
              + e.getMessage()
              + backup
                  .lastReachable()
                  .map(point -> "; the last point that can be reached is " + point)
                  .orElse(""));
    }
  }

  Failure empty() {
    return new Failure(Failure.ERROR, url() + " holds no snapshot, so nothing can be restored");
  }
}
