package dev.etcdj.etcdctl.decode;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.gson.stream.JsonWriter;
import com.google.protobuf.ByteString;
import dev.etcdj.proto.text.GoQuotes;
import dev.etcdj.proto.text.SafeText;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.DumperOptions.FlowStyle;
import org.yaml.snakeyaml.DumperOptions.ScalarStyle;
import org.yaml.snakeyaml.emitter.Emitter;
import org.yaml.snakeyaml.events.DocumentEndEvent;
import org.yaml.snakeyaml.events.DocumentStartEvent;
import org.yaml.snakeyaml.events.ImplicitTuple;
import org.yaml.snakeyaml.events.MappingEndEvent;
import org.yaml.snakeyaml.events.MappingStartEvent;
import org.yaml.snakeyaml.events.ScalarEvent;
import org.yaml.snakeyaml.events.SequenceEndEvent;
import org.yaml.snakeyaml.events.SequenceStartEvent;
import org.yaml.snakeyaml.events.StreamStartEvent;
import org.yaml.snakeyaml.nodes.NodeId;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.resolver.Resolver;

/// Prints documents with sorted fields, as kubectl does. Unprintable characters get the format's
/// own escapes, so a terminal does not interpret them and a parser gets them back.
public final class DocumentText {
  private static final Resolver RESOLVER = new Resolver();

  /// Texts that other YAML parsers, such as kubectl's, do not read as strings.
  private static final Pattern AMBIGUOUS =
      Pattern.compile("(?i)[yn=]|[-+]?(0[box][\\da-f_]++|[\\d_]*+\\.?[\\d_]*+(e[-+]?\\d++)?)");

  /// A text is a quoted line, and no block, if its number of lines times its depth exceeds its
  /// length by this factor. Indentation would otherwise multiply its size.
  private static final int MAX_BLOCK_GROWTH = 2;

  private DocumentText() {}

  /// Returns UTF-8 as it is, and other bytes in base64 after `base64:`.
  public static String text(ByteString bytes) {
    return bytes.isValidUtf8() ? bytes.toStringUtf8() : "base64:" + base64(bytes);
  }

  static String base64(ByteString bytes) {
    return Base64.getEncoder().encodeToString(bytes.toByteArray());
  }

  /// Returns JSON without a final line break; with an empty `indent` it is one line.
  public static String json(JsonElement document, String indent) {
    StringWriter text = new StringWriter();
    try (JsonWriter writer = new JsonWriter(text)) {
      writer.setIndent(indent);
      write(writer, document);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return escape(text.toString(), false);
  }

  private static void write(JsonWriter writer, JsonElement element) throws IOException {
    switch (element) {
      case JsonObject object -> {
        writer.beginObject();
        for (Map.Entry<String, JsonElement> field : new TreeMap<>(object.asMap()).entrySet()) {
          write(writer.name(field.getKey()), field.getValue());
        }
        writer.endObject();
      }
      case JsonArray array -> {
        writer.beginArray();
        for (JsonElement item : array) {
          write(writer, item);
        }
        writer.endArray();
      }
      case JsonPrimitive text when text.isString() -> writer.value(text.getAsString());
      default -> writer.jsonValue(element.toString());
    }
  }

  /// Returns YAML that ends with a line break.
  public static String yaml(JsonElement document) {
    // The emitter would begin this document with a marker of its own.
    if (document.equals(new JsonPrimitive(""))) {
      return "\"\"\n";
    }
    DumperOptions options = new DumperOptions();
    options.setSplitLines(false);
    StringWriter text = new StringWriter();
    Emitter emitter = new Emitter(text, options);
    try {
      emitter.emit(new StreamStartEvent(null, null));
      emitter.emit(new DocumentStartEvent(null, null, false, null, null));
      emit(emitter, document, 0);
      emitter.emit(new DocumentEndEvent(null, null, false));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return escape(text.toString(), true);
  }

  private static void emit(Emitter emitter, JsonElement element, int depth) throws IOException {
    switch (element) {
      case JsonObject object -> {
        emitter.emit(new MappingStartEvent(null, null, true, null, null, FlowStyle.BLOCK));
        for (Map.Entry<String, JsonElement> field : new TreeMap<>(object.asMap()).entrySet()) {
          emit(emitter, new JsonPrimitive(field.getKey()), depth + 1);
          emit(emitter, field.getValue(), depth + 1);
        }
        emitter.emit(new MappingEndEvent(null, null));
      }
      case JsonArray array -> {
        emitter.emit(new SequenceStartEvent(null, null, true, null, null, FlowStyle.BLOCK));
        for (JsonElement item : array) {
          emit(emitter, item, depth + 1);
        }
        emitter.emit(new SequenceEndEvent(null, null));
      }
      case JsonPrimitive text when text.isString() ->
          emitter.emit(scalar(text.getAsString(), style(text.getAsString(), depth)));
      default -> emitter.emit(scalar(element.toString(), ScalarStyle.PLAIN));
    }
  }

  private static ScalarEvent scalar(String text, ScalarStyle style) {
    return new ScalarEvent(null, null, new ImplicitTuple(true, true), text, null, null, style);
  }

  /// The emitter adds quotes where the syntax needs them. Only double quotes allow escapes.
  private static ScalarStyle style(String text, int depth) {
    long lines = text.chars().filter(c -> c == '\n').count();
    if (!text.codePoints().allMatch(DocumentText::isSafe)
        || text.stripLeading().length() < text.length()
        || lines * depth > (long) MAX_BLOCK_GROWTH * text.length()
        || AMBIGUOUS.matcher(text).matches()
        || !RESOLVER.resolve(NodeId.scalar, text, true).equals(Tag.STR)) {
      return ScalarStyle.DOUBLE_QUOTED;
    }
    return lines > 0 ? ScalarStyle.LITERAL : ScalarStyle.PLAIN;
  }

  private static boolean isSafe(int point) {
    return point == '\n' || point == '\t' || GoQuotes.printable(point);
  }

  /// Escapes what the libraries leave within double quotes, such as bidirectional controls.
  private static String escape(String text, boolean isYaml) {
    return SafeText.escape(
        text,
        point -> {
          if (isYaml && !Character.isBmpCodePoint(point)) {
            return "\\U" + HexFormat.of().toHexDigits(point);
          }
          return isSafe(point)
              ? Character.toString(point)
              : SafeText.json(Character.toString(point));
        });
  }
}
