package dev.etcdj.etcdutl.command.backup;

import com.google.gson.JsonObject;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.archive.RestorePlan.Restored;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Locale;

/// Describes the state that a restore has reached, as text and as JSON.
final class RestoreOutput {
  private RestoreOutput() {}

  static JsonObject json(BackupPoint point) {
    JsonObject json = new JsonObject();
    json.addProperty("timeline", point.timeline());
    json.addProperty("revision", point.revision());
    json.addProperty("time", Instant.ofEpochMilli(point.timeMillis()).toString());
    return json;
  }

  static JsonObject json(Restored restored) {
    BackupPoint beyond = restored.beyond();
    JsonObject json = json(restored.point());
    json.addProperty("ageSeconds", age(restored).toSeconds());
    json.add("beyond", beyond == null ? null : json(beyond));
    return json;
  }

  /// Says what was restored, how old it is, and what the backup has beyond it.
  static String describe(Restored restored) {
    Duration age = age(restored);
    String span = age.abs().toString().substring(2).toLowerCase(Locale.ROOT);
    BackupPoint beyond = restored.beyond();
    return "Restored %s\nThat state is %s. %s\n"
        .formatted(
            restored.point(),
            age.isNegative() ? span + " ahead of this machine's clock" : span + " old",
            beyond == null
                ? "The backup has nothing beyond it."
                : "Beyond it, the backup's log goes on to " + beyond + ".");
  }

  private static Duration age(Restored restored) {
    return restored.age(InstantSource.system().millis());
  }
}
