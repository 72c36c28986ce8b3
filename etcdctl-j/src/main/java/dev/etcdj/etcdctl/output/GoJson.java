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
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Gson's writer with the habits of Go's encoder that scripts see: bytes are in base64, an optional
/// field without a value is left out, and `<`, `>` and `&` inside texts are escaped. The console
/// gets the document up to each key or value, so that it is never whole in memory.
final class GoJson {
  private static final List<Object> EMPTY = List.of(0L, false, "", ByteString.EMPTY, List.of());

  private final StringWriter text = new StringWriter();
  private final JsonWriter writer = new JsonWriter(text);
  private final Console console;

  /// An object, which writes its fields when its turn comes.
  interface Struct {
    void write(GoJson json);

    static Struct of(String name, Object value) {
      return json -> json.field(name, value);
    }
  }

  private GoJson(Console console) {
    this.console = console;
    writer.setStrictness(Strictness.LENIENT);
  }

  /// Prints a line.
  ///
  /// @param value null, a text, a number, a boolean, bytes, a [Struct], or an `Iterable` of these
  static void print(Console console, @Nullable Object value) {
    GoJson json = new GoJson(console);
    json.write(null, value);
    console.line(json.takeText());
  }

  /// Converts each item when it is written. Without items it returns null, as Go's slices are nil.
  static <T> @Nullable Iterable<Object> slice(List<T> items, Function<T, Object> convert) {
    return items.isEmpty() ? null : () -> items.stream().map(convert).iterator();
  }

  static Number unsigned(long value) {
    return value >= 0 ? Long.valueOf(value) : new BigInteger(Long.toUnsignedString(value));
  }

  void field(String name, @Nullable Object value) {
    write(name, value);
  }

  /// A field with Go's tag `omitempty`.
  void optional(String name, @Nullable Object value) {
    if (value != null && !EMPTY.contains(value)) {
      field(name, value);
    }
  }

  /// The same without boxing a zero, of which a large range has many.
  void optional(String name, long value) {
    if (value != 0) {
      field(name, value);
    }
  }

  private void write(@Nullable String name, @Nullable Object value) {
    try {
      if (name != null) {
        writer.name(name);
      }
      value(value);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// A switch over types would link for several milliseconds at each start.
  private void value(@Nullable Object value) throws IOException {
    if (value instanceof Long number) {
      writer.value(number.longValue());
    } else if (value instanceof Number number) {
      writer.value(number);
    } else if (value instanceof ByteString bytes) {
      // Base64 needs no escapes, so only its quotes go through the text.
      writer.jsonValue("\"");
      console.print(takeText());
      console.bytes(Base64.getEncoder().encode(bytes.toByteArray()));
      text.write('"');
    } else if (value instanceof Struct struct) {
      writer.beginObject();
      struct.write(this);
      writer.endObject();
    } else if (value instanceof Iterable<?> items) {
      writer.beginArray();
      for (Object item : items) {
        value(item);
      }
      writer.endArray();
    } else if (value instanceof Boolean flag) {
      writer.value(flag);
    } else {
      writer.value((String) value);
    }
  }

  /// Everything that is not printed yet. The three characters occur nowhere but in texts.
  private String takeText() {
    String taken = text.toString();
    text.getBuffer().setLength(0);
    return taken.replace("&", "\\u0026").replace("<", "\\u003c").replace(">", "\\u003e");
  }
}
