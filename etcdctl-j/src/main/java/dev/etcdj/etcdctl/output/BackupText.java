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

  static GoJson json(List<Backup> answers) {
    GoJson json = new GoJson().beginArray();
    for (Backup answer : answers) {
      BackupStatusResponse status = answer.response();
      json.begin();
      json.name("endpoint").value(answer.endpoint());
      json.name("state").value(status.state());
      json.string("reason", status.reason());
      json.string("remedy", status.remedy());
      json.name("isUploader").value(status.isUploader());
      json.name("timeline").value(status.timeline());
      json.name("revision").value(status.revision());
      json.name("ageSeconds").value(status.age().toMillis() / 1e3);
      json.name("snapshotRevision").value(status.snapshotRevision());
      json.string("snapshotTime", time(status));
      json.end();
    }
    return json.endArray();
  }

  private static String time(BackupStatusResponse status) {
    return Objects.toString(status.snapshotTime(), "");
  }
}
