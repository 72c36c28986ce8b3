package dev.etcdj.server.transport.http;

import com.google.gson.stream.JsonWriter;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;

/// JSON as the HTTP endpoints print it, escaped as Go's library does it.
public final class Json {
  /// Writes one value.
  @FunctionalInterface
  public interface Contents {
    void writeTo(JsonWriter json) throws IOException;
  }

  private Json() {}

  /// The text of one value, without white space.
  public static String of(Contents contents) {
    StringWriter text = new StringWriter();
    try (JsonWriter json = new JsonWriter(text)) {
      contents.writeTo(json);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    // Go escapes these three so that a browser cannot take the text for HTML; gson would escape
    // more. Outside of strings JSON has none of them.
    return text.toString().replace("<", "\\u003c").replace(">", "\\u003e").replace("&", "\\u0026");
  }
}
