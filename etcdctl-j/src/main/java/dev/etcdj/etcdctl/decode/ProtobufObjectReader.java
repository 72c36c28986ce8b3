package dev.etcdj.etcdctl.decode;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.etcdj.etcdctl.decode.KubernetesSchemas.Field;
import dev.etcdj.etcdctl.decode.KubernetesSchemas.Shape;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// Reads one object in Kubernetes' protobuf format into the JSON that Go would write for it. A
/// field that the schema lacks, or that does not fit it, gets its number as its name.
///
/// ```
/// "k8s\0" | message { 1: message { 1: apiVersion, 2: kind }, 2: the object's message }
/// ```
final class ProtobufObjectReader {
  static final ByteString MAGIC = ByteString.copyFromUtf8("k8s\0");

  private static final DateTimeFormatter SECONDS =
      new DateTimeFormatterBuilder().appendInstant(0).toFormatter(Locale.ROOT);
  private static final DateTimeFormatter MICROSECONDS =
      new DateTimeFormatterBuilder().appendInstant(6).toFormatter(Locale.ROOT);

  private final DecodeBudget budget = new DecodeBudget();

  JsonObject read(ByteString value) throws IOException {
    try {
      WireFields envelope = parse(value.substring(MAGIC.size()), 0);
      WireFields typeMeta = parse(envelope.bytes(1), 0);
      if (envelope.all(2).isEmpty()) {
        throw new IOException("it is cut short");
      }
      JsonObject object = message(typeMeta.text(1) + "." + typeMeta.text(2), envelope.bytes(2), 1);
      object.addProperty("apiVersion", typeMeta.text(1));
      object.addProperty("kind", typeMeta.text(2));
      return object;
    } catch (InvalidProtocolBufferException e) {
      throw new IOException("it is malformed", e);
    }
  }

  private WireFields parse(Object message, int depth) throws IOException {
    return WireFields.parse(message, budget, depth);
  }

  private JsonObject message(String type, Object encoded, int depth) throws IOException {
    WireFields wire = parse(encoded, depth);
    JsonObject object = new JsonObject();
    for (Field field : KubernetesSchemas.fields(type)) {
      try {
        add(object, field, wire, depth + 1);
        wire.byNumber().remove(field.number());
      } catch (DecodeBudget.Exceeded e) {
        throw e;
      } catch (IOException _) {
        // The field does not fit its schema, so the next loop shows it by number.
      }
    }
    for (Map.Entry<Integer, List<Object>> field : wire.byNumber().entrySet()) {
      JsonArray values = new JsonArray();
      for (Object value : field.getValue()) {
        values.add(guess(value, depth + 1));
      }
      object.add(field.getKey().toString(), values.size() == 1 ? values.get(0) : values);
    }
    return object;
  }

  private void add(JsonObject object, Field field, WireFields wire, int depth) throws IOException {
    List<Object> occurrences = wire.all(field.number());
    if (occurrences.isEmpty()) {
      // Go encodes every field that cannot be nil. If one is absent, the writer did not know it.
      boolean isNil = field.shape() != Shape.VALUE || field.type().equals("bytes");
      if (isNil && !field.omitEmpty()) {
        budget.charge(depth);
        object.add(field.name(), JsonNull.INSTANCE);
      }
      return;
    }
    JsonElement value =
        switch (field.shape()) {
          case VALUE, POINTER ->
              value(field.type(), wire.single(field.number(), ByteString.EMPTY), depth);
          case LIST -> list(field.type(), occurrences, depth);
          case MAP -> map(field.type(), occurrences, depth);
        };
    if (field.isInline()) {
      // The numbers of the inner message could collide with those of the outer one.
      value
          .getAsJsonObject()
          .asMap()
          .forEach(
              (name, inner) ->
                  object.add(
                      Character.isDigit(name.charAt(0)) ? field.number() + "." + name : name,
                      inner));
    } else if (!isOmitted(field, occurrences.getFirst())) {
      object.add(field.name(), value);
    }
  }

  private static boolean isOmitted(Field field, Object encoded) {
    boolean isZero = encoded.equals(0L) || encoded.equals(ByteString.EMPTY);
    return isZero
        && field.shape() == Shape.VALUE
        && switch (field.type()) {
          case "string", "bytes", "int", "bool" -> field.omitEmpty();
          default -> field.omitZero();
        };
  }

  private JsonArray list(String type, List<Object> items, int depth) throws IOException {
    JsonArray list = new JsonArray();
    for (Object item : items) {
      list.add(value(type, item, depth + 1));
    }
    return list;
  }

  private JsonObject map(String type, List<Object> entries, int depth) throws IOException {
    JsonObject map = new JsonObject();
    for (Object encoded : entries) {
      WireFields entry = parse(encoded, depth).upTo(2);
      map.add(entry.text(1), value(type, entry.single(2, ByteString.EMPTY), depth + 1));
    }
    return map;
  }

  private JsonElement value(String type, Object encoded, int depth) throws IOException {
    return switch (type) {
      case "int" -> new JsonPrimitive(WireFields.as(Long.class, encoded));
      case "bool" -> new JsonPrimitive(WireFields.as(Long.class, encoded) != 0);
      case "string" ->
          new JsonPrimitive(DocumentText.text(WireFields.as(ByteString.class, encoded)));
      case "bytes" ->
          new JsonPrimitive(DocumentText.base64(WireFields.as(ByteString.class, encoded)));
      case "strings" -> list("string", parse(encoded, depth).upTo(1).all(1), depth);
      case "quantity" -> new JsonPrimitive(parse(encoded, depth).upTo(1).text(1));
      case "time" -> time(parse(encoded, depth).upTo(2), SECONDS);
      case "microtime" -> time(parse(encoded, depth).upTo(2), MICROSECONDS);
      case "intorstring" -> {
        WireFields union = parse(encoded, depth).upTo(3);
        yield union.integer(1) == 0
            ? new JsonPrimitive(union.integer(2))
            : new JsonPrimitive(union.text(3));
      }
      case "document" -> {
        ByteString raw = parse(encoded, depth).upTo(1).bytes(1);
        yield raw.isEmpty() ? JsonNull.INSTANCE : DocumentReader.read(raw, budget, depth);
      }
      default -> message(type, encoded, depth);
    };
  }

  private static JsonElement time(WireFields time, DateTimeFormatter format) throws IOException {
    if (time.byNumber().isEmpty()) {
      return JsonNull.INSTANCE;
    }
    try {
      return new JsonPrimitive(
          format.format(Instant.ofEpochSecond(time.integer(1), time.integer(2))));
    } catch (DateTimeException | ArithmeticException e) {
      throw new IOException("a time is out of range", e);
    }
  }

  /// The wire format does not tell a text from a message. Most messages have a control character
  /// among their first bytes, as a tag or a length.
  private JsonElement guess(Object encoded, int depth) throws IOException {
    if (!(encoded instanceof ByteString bytes)) {
      return value("int", encoded, depth);
    }
    if (hasControlCharacter(bytes) || !bytes.isValidUtf8()) {
      try {
        return message("", bytes, depth);
      } catch (InvalidProtocolBufferException _) {
        // It is a text of several lines, or other bytes.
      }
    }
    return value("string", bytes, depth);
  }

  private static boolean hasControlCharacter(ByteString bytes) {
    for (byte next : bytes) {
      if (next >= 0 && next < ' ') {
        return true;
      }
    }
    return false;
  }
}
