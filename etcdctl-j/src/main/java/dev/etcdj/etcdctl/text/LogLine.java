package dev.etcdj.etcdctl.text;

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
    StringBuilder line =
        new StringBuilder(
            "{\"level\":\"%s\",\"ts\":\"%s\",\"msg\":\"%s\"".formatted(level, time, message));
    for (Map.Entry<String, String> field : fields) {
      line.append(",\"").append(field.getKey()).append("\":");
      line.append(GoText.quote(field.getValue()));
    }
    return line.append('}').toString();
  }
}
