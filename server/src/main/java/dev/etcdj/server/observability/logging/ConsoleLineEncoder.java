package dev.etcdj.server.observability.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;
import com.google.gson.FormattingStyle;
import com.google.gson.stream.JsonWriter;
import dev.etcdj.proto.text.SafeText;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.ZoneId;

/// Lines for people: time, level, logger, caller, message and the other fields as JSON, with tabs
/// between them, then the stack trace on lines of its own.
final class ConsoleLineEncoder extends EncoderBase<ILoggingEvent> {
  private static final FormattingStyle SPACED =
      FormattingStyle.COMPACT.withSpaceAfterSeparators(true);

  private final ZoneId zone = ZoneId.systemDefault();

  @Override
  public byte[] headerBytes() {
    return new byte[0];
  }

  @Override
  public byte[] footerBytes() {
    return new byte[0];
  }

  @Override
  public byte[] encode(ILoggingEvent event) {
    StringBuilder line = new StringBuilder(256);
    line.append(LineParts.time(event, zone)).append('\t').append(LineParts.level(event));
    if (LineParts.hasName(event)) {
      line.append('\t').append(event.getLoggerName());
    }
    line.append('\t').append(LineParts.caller(event));
    line.append('\t').append(SafeText.json(String.valueOf(event.getFormattedMessage())));
    String fields = fields(event);
    if (!fields.equals("{}")) {
      line.append('\t').append(SafeText.json(fields));
    }
    line.append('\n');
    if (event.getThrowableProxy() != null) {
      appendStackTrace(line, ThrowableProxyUtil.asString(event.getThrowableProxy()));
    }
    return line.toString().getBytes(StandardCharsets.UTF_8);
  }

  /// The further lines of an exception's message are indented, so that none looks like a log line.
  private static void appendStackTrace(StringBuilder line, String trace) {
    boolean first = true;
    for (String part : trace.lines().toList()) {
      int tabs = 0;
      while (part.startsWith("\t", tabs)) {
        tabs++;
      }
      line.repeat('\t', first || part.startsWith("Caused by: ") ? 0 : Math.max(1, tabs));
      line.append(SafeText.json(part.substring(tabs))).append('\n');
      first = false;
    }
  }

  private static String fields(ILoggingEvent event) {
    StringWriter text = new StringWriter();
    try (JsonWriter json = new JsonWriter(text)) {
      json.setFormattingStyle(SPACED);
      json.beginObject();
      LineParts.fields(json, event);
      json.endObject();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return text.toString();
  }
}
