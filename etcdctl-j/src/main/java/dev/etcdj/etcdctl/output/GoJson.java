package dev.etcdj.etcdctl.output;

import com.google.gson.Strictness;
import com.google.gson.stream.JsonWriter;
import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.console.Console;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/// Gson's writer with the two habits of Go's encoder that scripts see: fields without a value are
/// left out, and `<`, `>` and `&` inside texts are escaped.
final class GoJson {
  private final StringWriter text = new StringWriter();
  private final JsonWriter writer = new JsonWriter(text);
  private final @Nullable Console console;

  GoJson() {
    this(null);
  }

  /// @param console gets the document up to each key or value, so that it is never whole in memory
  GoJson(@Nullable Console console) {
    this.console = console;
    writer.setHtmlSafe(false);
    writer.setStrictness(Strictness.LENIENT);
  }

  /// A step of the writer, whose exceptions cannot happen on a string.
  private interface Step {
    void run() throws IOException;
  }

  private GoJson write(Step step) {
    try {
      step.run();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return this;
  }

  GoJson begin() {
    return write(writer::beginObject);
  }

  GoJson end() {
    return write(writer::endObject);
  }

  GoJson beginArray() {
    return write(writer::beginArray);
  }

  GoJson endArray() {
    return write(writer::endArray);
  }

  GoJson name(String name) {
    return write(() -> writer.name(name));
  }

  GoJson value(String value) {
    return write(() -> writer.value(value));
  }

  GoJson value(long value) {
    return write(() -> writer.value(value));
  }

  GoJson value(double value) {
    return write(() -> writer.value(value));
  }

  GoJson value(boolean value) {
    return write(() -> writer.value(value));
  }

  GoJson unsignedValue(long value) {
    return write(() -> writer.value(new BigInteger(Long.toUnsignedString(value))));
  }

  GoJson bytesValue(ByteString value) {
    if (console == null) {
      return value(Base64.getEncoder().encodeToString(value.toByteArray()));
    }
    // Base64 needs no escapes, so only its quotes go through the text.
    write(() -> writer.jsonValue("\""));
    console.print(text());
    console.bytes(Base64.getEncoder().encode(value.toByteArray()));
    text.getBuffer().setLength(0);
    text.write('"');
    return this;
  }

  GoJson nothing() {
    return write(writer::nullValue);
  }

  void number(String name, long value) {
    if (value != 0) {
      name(name).value(value);
    }
  }

  void unsigned(String name, long value) {
    if (value != 0) {
      name(name).unsignedValue(value);
    }
  }

  void flag(String name, boolean value) {
    if (value) {
      name(name).value(true);
    }
  }

  void string(String name, String value) {
    if (!value.isEmpty()) {
      name(name).value(value);
    }
  }

  void bytes(String name, ByteString value) {
    if (!value.isEmpty()) {
      name(name).bytesValue(value);
    }
  }

  /// Everything that is not printed yet. The three characters occur nowhere but in texts.
  String text() {
    return text.toString().replace("&", "\\u0026").replace("<", "\\u003c").replace(">", "\\u003e");
  }
}
