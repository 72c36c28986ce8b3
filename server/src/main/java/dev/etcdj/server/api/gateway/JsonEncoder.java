package dev.etcdj.server.api.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;

/// Writes a message of any type as JSON, by its descriptor: fields by the names and in the order of
/// the .proto file, without those that hold their default; bytes in base64, 64-bit numbers as
/// strings, enums by name. Without white space.
final class JsonEncoder {
  private byte[] bytes = new byte[256];
  private int length;

  /// What was written.
  byte[] toByteArray() {
    return length == bytes.length ? bytes : Arrays.copyOf(bytes, length);
  }

  JsonEncoder message(Message message) {
    char before = '{';
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (field.isRepeated()
          ? message.getRepeatedFieldCount(field) == 0
          : !message.hasField(field)) {
        continue;
      }
      raw(before).raw('"').raw(field.getName()).raw('"').raw(':');
      before = ',';
      if (field.isRepeated()) {
        list(field, (List<?>) message.getField(field));
      } else {
        value(field, message.getField(field));
      }
    }
    return before == '{' ? raw("{}") : raw('}');
  }

  private void list(FieldDescriptor field, List<?> values) {
    char before = '[';
    for (Object value : values) {
      raw(before);
      before = ',';
      value(field, value);
    }
    raw(']');
  }

  private void value(FieldDescriptor field, Object value) {
    switch (field.getType()) {
      case MESSAGE, GROUP -> message((Message) value);
      case STRING -> string((String) value);
      case BYTES -> base64((ByteString) value);
      case ENUM -> {
        EnumValueDescriptor named = (EnumValueDescriptor) value;
        if (named.getIndex() < 0) {
          raw(Integer.toString(named.getNumber()));
        } else {
          raw('"').raw(named.getName()).raw('"');
        }
      }
      case INT64, SINT64, SFIXED64 -> raw('"').raw(value.toString()).raw('"');
      case UINT64, FIXED64 -> raw('"').raw(Long.toUnsignedString((Long) value)).raw('"');
      case UINT32, FIXED32 -> raw(Integer.toUnsignedString((Integer) value));
      case INT32, SINT32, SFIXED32, BOOL, FLOAT, DOUBLE -> raw(value.toString());
    }
  }

  private void base64(ByteString value) {
    byte[] encoded = Base64.getEncoder().encode(value.toByteArray());
    raw('"').raw(encoded).raw('"');
  }

  JsonEncoder string(String value) {
    StringBuilder escaped = new StringBuilder(value.length() + 2).append('"');
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      switch (c) {
        case '"', '\\' -> escaped.append('\\').append(c);
        case '\b' -> escaped.append("\\b");
        case '\f' -> escaped.append("\\f");
        case '\n' -> escaped.append("\\n");
        case '\r' -> escaped.append("\\r");
        case '\t' -> escaped.append("\\t");
        default -> {
          if (c < ' ') {
            escaped.append("\\u%04x".formatted((int) c));
          } else {
            escaped.append(c);
          }
        }
      }
    }
    return raw(escaped.append('"').toString());
  }

  /// Writes what is JSON already.
  JsonEncoder raw(String json) {
    return raw(json.getBytes(StandardCharsets.UTF_8));
  }

  private JsonEncoder raw(char ascii) {
    makeRoom(1);
    bytes[length++] = (byte) ascii;
    return this;
  }

  private JsonEncoder raw(byte[] json) {
    makeRoom(json.length);
    System.arraycopy(json, 0, bytes, length, json.length);
    length += json.length;
    return this;
  }

  private void makeRoom(int more) {
    if (more > bytes.length - length) {
      bytes = Arrays.copyOf(bytes, Math.max(Math.addExact(length, more), 2 * length));
    }
  }
}
