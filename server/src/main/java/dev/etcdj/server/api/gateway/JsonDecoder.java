package dev.etcdj.server.api.gateway;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonPrimitive;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.util.JsonFormat;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.text.Base64Text;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.StringReader;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Reads a request from JSON. Gson checks the syntax and [JsonFormat] converts the values.
///
/// This class walks the nested messages itself. Given a whole body, `JsonFormat` builds a tree many
/// times its size, stops at 100 levels, and accepts requests that etcd refuses (ADR 23).
final class JsonDecoder {
  private static final JsonFormat.Parser PARSER = JsonFormat.parser();

  /// A number in quotes follows the grammar of one without.
  private static final Pattern NUMBER =
      Pattern.compile("-?(0|[1-9][0-9]*)(\\.[0-9]+)?([eE][+-]?[0-9]+)?");

  /// Bounds the tree that `JsonFormat` builds for a list. A longer list takes several calls.
  private static final int MAX_VALUES_PER_CALL = 1_000;

  private final JsonReader in;

  private JsonDecoder(Reader text) {
    in = new JsonReader(text);
    in.setStrictness(Strictness.STRICT);
    in.setNestingLimit(JsonBody.MAX_DEPTH);
  }

  /// Unknown fields and unknown names of enum values are ignored, as in etcd.
  ///
  /// @param json one object
  /// @param example of the type to read
  /// @throws EtcdException with what is wrong and where
  static Message decode(byte[] json, Message example) {
    Reader text =
        new InputStreamReader(new ByteArrayInputStream(json), StandardCharsets.UTF_8.newDecoder());
    JsonDecoder decoder = new JsonDecoder(text);
    try {
      return decoder.message(example.newBuilderForType());
    } catch (CharacterCodingException e) {
      throw GatewayErrors.invalid("malformed JSON: invalid UTF-8");
    } catch (IOException e) {
      throw decoder.malformed();
    }
  }

  /// Checks the start of an object whose end has not arrived.
  ///
  /// @throws EtcdException if no further text can make it well-formed
  static void checkPrefix(String prefix) {
    JsonDecoder decoder =
        new JsonDecoder(
            new StringReader(prefix) {
              // After -1, Gson would report a string or number that is cut off as malformed.
              @Override
              public int read(char[] into, int offset, int length) throws IOException {
                int count = super.read(into, offset, length);
                if (count < 0) {
                  throw new EOFException();
                }
                return count;
              }
            });
    try {
      decoder.in.skipValue();
    } catch (EOFException wellFormedSoFar) {
      return;
    } catch (IOException e) {
      throw decoder.malformed();
    }
  }

  private Message message(Message.Builder message) throws IOException {
    expect(JsonToken.BEGIN_OBJECT, "an object");
    in.beginObject();
    Set<Object> seen = new HashSet<>();
    while (in.hasNext()) {
      FieldDescriptor field = field(message.getDescriptorForType(), in.nextName());
      if (field != null && !seen.add(field)) {
        throw invalid("duplicate field " + field.getName());
      }
      if (field == null || in.peek() == JsonToken.NULL) {
        in.skipValue();
        continue;
      }
      OneofDescriptor oneof = field.getContainingOneof();
      if (oneof != null && !seen.add(oneof)) {
        throw invalid("oneof " + oneof.getFullName() + " is already set");
      }
      if (field.isRepeated()) {
        list(field, message);
      } else if (field.getJavaType() == JavaType.MESSAGE) {
        message.setField(field, message(message.newBuilderForField(field)));
      } else if (field.getJavaType() == JavaType.BYTE_STRING) {
        message.setField(field, bytes(field));
      } else if (scalar(field) instanceof JsonPrimitive value) {
        merge(field, value, message);
      }
    }
    in.endObject();
    return message.build();
  }

  private static @Nullable FieldDescriptor field(Descriptor type, String name) {
    for (FieldDescriptor field : type.getFields()) {
      if (field.getJsonName().equals(name) || field.getName().equals(name)) {
        return field;
      }
    }
    return null;
  }

  private void list(FieldDescriptor field, Message.Builder message) throws IOException {
    expect(JsonToken.BEGIN_ARRAY, "an array");
    in.beginArray();
    while (in.hasNext()) {
      if (field.getJavaType() == JavaType.MESSAGE) {
        message.addRepeatedField(field, message(message.newBuilderForField(field)));
        continue;
      }
      if (field.getJavaType() == JavaType.BYTE_STRING) {
        message.addRepeatedField(field, bytes(field));
        continue;
      }
      JsonArray values = new JsonArray();
      while (in.hasNext() && values.size() < MAX_VALUES_PER_CALL) {
        if (scalar(field) instanceof JsonPrimitive value) {
          values.add(value);
        }
      }
      Message.Builder part = message.getDefaultInstanceForType().newBuilderForType();
      merge(field, values, part);
      for (Object value : (List<?>) part.getField(field)) {
        message.addRepeatedField(field, value);
      }
    }
    in.endArray();
  }

  /// `JsonFormat` would copy a long value five times, and give it to the JDK's Base64 decoder.
  private ByteString bytes(FieldDescriptor field) throws IOException {
    if (in.peek() != JsonToken.STRING) {
      throw invalidValue(field);
    }
    try {
      return UnsafeByteOperations.unsafeWrap(Base64Text.decodeJson(in.nextString()));
    } catch (IllegalArgumentException e) {
      throw invalidValue(field);
    }
  }

  /// Reads a value if its JSON type suits the field. `JsonFormat` would take `1234` for a string.
  ///
  /// @return null for a name that the field's enum does not have
  private @Nullable JsonPrimitive scalar(FieldDescriptor field) throws IOException {
    JavaType type = field.getJavaType();
    JsonToken token = in.peek();
    if (token == JsonToken.BOOLEAN && type == JavaType.BOOLEAN) {
      return new JsonPrimitive(in.nextBoolean());
    }
    if (token != JsonToken.STRING && token != JsonToken.NUMBER) {
      throw invalidValue(field);
    }
    String text = in.nextString();
    boolean quoted = token == JsonToken.STRING;
    if (type == JavaType.ENUM && quoted && field.getEnumType().findValueByName(text) == null) {
      return null;
    }
    boolean suits =
        switch (type) {
          case INT, LONG, FLOAT, DOUBLE -> NUMBER.matcher(text).matches();
          case STRING -> quoted && StandardCharsets.UTF_8.newEncoder().canEncode(text);
          case ENUM -> true;
          case BOOLEAN, BYTE_STRING, MESSAGE -> false;
        };
    if (!suits) {
      throw invalidValue(field);
    }
    return new JsonPrimitive(text);
  }

  private void merge(FieldDescriptor field, JsonElement value, Message.Builder message) {
    try {
      PARSER.merge("{\"" + field.getName() + "\":" + value + "}", message);
    } catch (InvalidProtocolBufferException e) {
      throw invalidValue(field);
    }
  }

  private void expect(JsonToken token, String name) throws IOException {
    if (in.peek() != token) {
      throw invalid("expected " + name);
    }
  }

  private EtcdException invalidValue(FieldDescriptor field) {
    String type = field.getType().name().toLowerCase(Locale.ROOT);
    return invalid("invalid value for " + type + " field " + field.getName());
  }

  /// Gson's own message advises the caller to use its lenient mode.
  private EtcdException malformed() {
    return invalid("malformed JSON");
  }

  /// Adds the line, column and path, which only the reader's `toString` offers.
  private EtcdException invalid(String problem) {
    return GatewayErrors.invalid(problem + in.toString().replaceFirst("^JsonReader", ""));
  }
}
