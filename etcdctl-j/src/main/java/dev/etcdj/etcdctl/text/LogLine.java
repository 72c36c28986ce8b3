package dev.etcdj.etcdctl.text;

import com.google.gson.JsonObject;
import dev.etcdj.proto.text.SafeText;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// A line in the format of etcdctl's own log, which goes to standard error.
public final class LogLine {
  private LogLine() {}

  /// One JSON object with the level, the time, the message and these fields.
  public static String of(String level, String message, List<Map.Entry<String, String>> fields) {
    String time =
        DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSS'Z'", Locale.ROOT)
            .withZone(ZoneOffset.UTC)
            .format(Instant.now());
    JsonObject line = new JsonObject();
    line.addProperty("level", level);
    line.addProperty("ts", time);
    line.addProperty("msg", message);
    for (Map.Entry<String, String> field : fields) {
      // Bytes that are not UTF-8 become U+FFFD, as in etcdctl's log.
      line.addProperty(field.getKey(), RawText.bytes(field.getValue()).toStringUtf8());
    }
    return SafeText.json(line.toString());
  }
}
