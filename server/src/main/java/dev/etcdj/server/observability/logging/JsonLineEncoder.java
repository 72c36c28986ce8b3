package dev.etcdj.server.observability.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;
import com.google.gson.stream.JsonWriter;
import dev.etcdj.proto.text.SafeText;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.ZoneId;

/// One JSON object per line with keys in etcd's order: level, ts, logger, caller, msg, then the
/// line's own fields, then error and stacktrace.
public final class JsonLineEncoder extends EncoderBase<ILoggingEvent> {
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
    StringWriter text = new StringWriter(256);
    try (JsonWriter json = new JsonWriter(text)) {
      json.beginObject();
      json.name("level").value(LineParts.level(event));
      json.name("ts").value(LineParts.time(event, zone));
      if (LineParts.hasName(event)) {
        json.name("logger").value(event.getLoggerName());
      }
      json.name("caller").value(LineParts.caller(event));
      json.name("msg").value(event.getFormattedMessage());
      LineParts.fields(json, event);
      if (event.getThrowableProxy() != null) {
        json.name("stacktrace").value(ThrowableProxyUtil.asString(event.getThrowableProxy()));
      }
      json.endObject();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return SafeText.json(text.toString()).concat("\n").getBytes(StandardCharsets.UTF_8);
  }
}
