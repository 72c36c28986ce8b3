package dev.etcdj.server.observability.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;
import com.google.gson.FormattingStyle;
import com.google.gson.stream.JsonWriter;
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
    line.append('\t').append(event.getFormattedMessage());
    String fields = fields(event);
    if (!fields.equals("{}")) {
      line.append('\t').append(fields);
    }
    line.append('\n');
    if (event.getThrowableProxy() != null) {
      line.append(ThrowableProxyUtil.asString(event.getThrowableProxy()));
    }
    return line.toString().getBytes(StandardCharsets.UTF_8);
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
