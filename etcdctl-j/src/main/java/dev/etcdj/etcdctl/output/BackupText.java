package dev.etcdj.etcdctl.output;

import dev.etcdj.client.maintenance.BackupStatusResponse;
import dev.etcdj.etcdctl.output.EndpointAnswer.Backup;
import dev.etcdj.etcdctl.text.GoDuration;
import java.util.List;
import java.util.Objects;

/// The answers to the `backup` commands in each format.
final class BackupText {
  private BackupText() {}

  static String line(Backup answer) {
    BackupStatusResponse status = answer.response();
    String line = answer.endpoint() + ": the backup is " + status.state();
    if (status.revision() == 0) {
      return line;
    }
    return "%s; revision %s of timeline %s can be restored, %s old; snapshot of revision %s (%s)"
        .formatted(
            line,
            status.revision(),
            status.timeline(),
            GoDuration.format(status.age()),
            status.snapshotRevision(),
            time(status));
  }

  static Rows rows(List<Backup> answers) {
    return new Rows(
        List.of(
            "ENDPOINT",
            "STATE",
            "IS UPLOADER",
            "TIMELINE",
            "REVISION",
            "AGE",
            "SNAPSHOT REVISION",
            "SNAPSHOT TIME"),
        answers.stream().map(BackupText::cells).toList());
  }

  private static List<String> cells(Backup answer) {
    BackupStatusResponse status = answer.response();
    return List.of(
        answer.endpoint(),
        status.state(),
        Boolean.toString(status.isUploader()),
        Long.toString(status.timeline()),
        Long.toString(status.revision()),
        GoDuration.format(status.age()),
        Long.toString(status.snapshotRevision()),
        time(status));
  }

  static GoJson.Struct json(Backup answer) {
    BackupStatusResponse status = answer.response();
    return json -> {
      json.field("endpoint", answer.endpoint());
      json.field("state", status.state());
      json.optional("reason", status.reason());
      json.optional("remedy", status.remedy());
      json.field("isUploader", status.isUploader());
      json.field("timeline", status.timeline());
      json.field("revision", status.revision());
      json.field("ageSeconds", status.age().toMillis() / 1e3);
      json.field("snapshotRevision", status.snapshotRevision());
      json.optional("snapshotTime", time(status));
    };
  }

  private static String time(BackupStatusResponse status) {
    return Objects.toString(status.snapshotTime(), "");
  }
}
