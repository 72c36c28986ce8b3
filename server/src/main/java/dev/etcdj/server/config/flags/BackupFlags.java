package dev.etcdj.server.config.flags;

import static dev.etcdj.server.config.flags.ValueType.OWN_DURATION;
import static dev.etcdj.server.config.flags.ValueType.TEXT;

import java.nio.file.Path;
import java.util.List;

/// The flags of continuous backup. etcd has none of them.
final class BackupFlags {
  static final List<Setting<?>> ALL =
      List.of(
          Setting.of(
              "backup-url",
              TEXT,
              "",
              "Back up continuously to s3://bucket/prefix, gs://bucket/prefix or a directory; use"
                  + " the same on all members.",
              (all, v) -> all.backup(c -> c.url(v))),
          Setting.of(
              "backup-s3-endpoint",
              TEXT,
              "",
              "URL of the S3 server, if it is not AWS.",
              (all, v) -> all.backup(c -> c.s3Endpoint(v))),
          Setting.of(
              "backup-s3-region",
              TEXT,
              "",
              "Region of the bucket; empty: as the AWS environment says.",
              (all, v) -> all.backup(c -> c.s3Region(v))),
          Setting.of(
              "backup-encryption-key-file",
              TEXT,
              "",
              "File with one key of 64 hex digits a line; the first one encrypts the backup.",
              (all, v) -> all.backup(c -> c.keyFile(v.isEmpty() ? null : Path.of(v)))),
          Setting.of(
              "backup-retention",
              OWN_DURATION,
              "7d",
              "How far back the backup can be restored.",
              (all, v) -> all.backup(c -> c.retentionNanos(v))));

  private BackupFlags() {}
}
