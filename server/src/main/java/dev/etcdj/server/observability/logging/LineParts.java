package dev.etcdj.server.observability.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Collection;
import org.slf4j.event.KeyValuePair;

/// The parts of a line that both formats have.
final class LineParts {
  private static final DateTimeFormatter TIMESTAMP =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSSSSXX");

  private LineParts() {}

  static String time(ILoggingEvent event, ZoneId zone) {
    return TIMESTAMP.format(event.getInstant().atZone(zone));
  }

  /// Fatal is no level of the logging library; such lines carry a marker.
  static String level(ILoggingEvent event) {
    if (isFatal(event)) {
      return "fatal";
    }
    return switch (event.getLevel().toInt()) {
      case Level.ERROR_INT -> "error";
      case Level.WARN_INT -> "warn";
      case Level.INFO_INT -> "info";
      default -> "debug";
    };
  }

  static boolean isFatal(ILoggingEvent event) {
    return event.getMarkerList() != null && event.getMarkerList().contains(Markers.FATAL);
  }

  /// Only loggers with a name of their own show it.
  static boolean hasName(ILoggingEvent event) {
    return !event.getLoggerName().startsWith("dev.etcdj");
  }

  /// Last folder, file and line.
  static String caller(ILoggingEvent event) {
    StackTraceElement[] frames = event.getCallerData();
    if (frames == null || frames.length == 0) {
      return "unknown/unknown:0";
    }
    StackTraceElement frame = frames[0];
    String[] parts = frame.getClassName().split("\\.");
    String folder = parts.length > 1 ? parts[parts.length - 2] : "";
    return folder + "/" + frame.getFileName() + ":" + frame.getLineNumber();
  }

  /// Writes the line's own fields, then the message of what was thrown.
  static void fields(JsonWriter json, ILoggingEvent event) throws IOException {
    if (event.getKeyValuePairs() != null) {
      for (KeyValuePair pair : event.getKeyValuePairs()) {
        json.name(pair.key);
        write(json, pair.value);
      }
    }
    if (event.getThrowableProxy() != null) {
      json.name("error").value(event.getThrowableProxy().getMessage());
    }
  }

  private static void write(JsonWriter json, Object value) throws IOException {
    // No switch: the first warning would have to link it, on a thread that has other troubles.
    if (value == null) {
      json.nullValue();
    } else if (value instanceof Number number) {
      json.value(number);
    } else if (value instanceof Boolean bool) {
      json.value(bool);
    } else if (value instanceof Collection<?> list) {
      json.beginArray();
      for (Object element : list) {
        write(json, element);
      }
      json.endArray();
    } else {
      json.value(value.toString());
    }
  }
}
