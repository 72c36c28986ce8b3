package dev.etcdj.server.api.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.Message;
import dev.etcdj.proto.status.EtcdException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Reads a message of any type from JSON, by its descriptor. Names fields and refuses values as
/// etcd's gateway does, in its words; fields that it does not know are left out.
///
/// The text has passed [JsonSyntax], so only its meaning is looked at here.
final class JsonDecoder {
  private static final Pattern NUMBER =
      Pattern.compile("-?(0|[1-9][0-9]*)(\\.[0-9]+)?([eE][+-]?[0-9]{1,9})?");
  private static final int MAX_NUMBER_LENGTH = 1_000;
  private static final int MAX_DIGITS = 20;

  /// In place of the name of an enum's value that this version does not have.
  private static final Object UNKNOWN = new Object();

  private final byte[] text;
  private int at;

  private JsonDecoder(byte[] text) {
    this.text = text;
  }

  /// @param text one JSON value
  /// @param example of the type to read
  /// @throws EtcdException with what is wrong and where
  static Message decode(byte[] text, Message example) {
    Message.Builder message = example.newBuilderForType();
    new JsonDecoder(text).message(message);
    return message.build();
  }

  // ---- messages ---------------------------------------------------------------------------------

  private void message(Message.Builder into) {
    open('{');
    Set<Object> seen = new HashSet<>();
    while (!ends('}')) {
      int nameAt = at;
      String name = string();
      skipSpace();
      at++;
      skipSpace();
      FieldDescriptor field = field(into.getDescriptorForType(), name);
      if (field == null) {
        skipValue();
        continue;
      }
      if (!seen.add(field)) {
        throw wrong(nameAt, "duplicate field " + token(nameAt));
      }
      if (text[at] == 'n') {
        skipValue();
        continue;
      }
      OneofDescriptor oneof = field.getContainingOneof();
      if (oneof != null && !seen.add(oneof)) {
        throw wrong(
            nameAt,
            "error parsing %s, oneof %s is already set"
                .formatted(token(nameAt), oneof.getFullName()));
      }
      if (field.isRepeated()) {
        open('[');
        while (!ends(']')) {
          Object value = value(field, into);
          if (value != null) {
            into.addRepeatedField(field, value);
          }
        }
      } else {
        Object value = value(field, into);
        if (value != null) {
          into.setField(field, value);
        }
      }
    }
  }

  private static @Nullable FieldDescriptor field(Descriptor type, String name) {
    for (FieldDescriptor field : type.getFields()) {
      if (field.getJsonName().equals(name)) {
        return field;
      }
    }
    return type.findFieldByName(name);
  }

  /// Steps into an object or an array.
  private void open(char bracket) {
    if (text[at] != bracket) {
      throw error("syntax error %s: unexpected token %s".formatted(position(at), token(at)));
    }
    at++;
  }

  /// Steps to the next member of an object or array, or out of it.
  private boolean ends(char bracket) {
    skipSpace();
    if (text[at] == ',') {
      at++;
      skipSpace();
    }
    if (text[at] != bracket) {
      return false;
    }
    at++;
    return true;
  }

  // ---- values -----------------------------------------------------------------------------------

  /// The value that begins here, or null when it is a name that its enum does not know.
  private @Nullable Object value(FieldDescriptor field, Message.Builder parent) {
    if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
      Message.Builder message = parent.newBuilderForField(field);
      message(message);
      return message.build();
    }
    int begin = at;
    boolean quoted = text[at] == '"';
    String content = quoted ? string() : token(begin);
    if (!quoted) {
      skipValue();
    }
    Object value =
        switch (field.getJavaType()) {
          case BOOLEAN -> quoted ? null : bool(content);
          case STRING -> quoted ? content : null;
          case BYTE_STRING -> quoted ? bytes(content) : null;
          case INT, LONG -> integer(field, content);
          case ENUM -> quoted ? named(field, content) : numbered(field, content);
          case FLOAT, DOUBLE, MESSAGE ->
              throw new IllegalStateException("the API has no such field: " + field.getFullName());
        };
    if (value == null) {
      throw wrong(
          begin,
          "invalid value for %s field %s: %s"
              .formatted(
                  field.getType().name().toLowerCase(Locale.ROOT),
                  field.getJsonName(),
                  token(begin)));
    }
    return value == UNKNOWN ? null : value;
  }

  private static @Nullable Boolean bool(String content) {
    return switch (content) {
      case "true" -> true;
      case "false" -> false;
      default -> null;
    };
  }

  /// In either alphabet, with or without padding.
  private static @Nullable ByteString bytes(String content) {
    boolean url = content.indexOf('-') >= 0 || content.indexOf('_') >= 0;
    try {
      return ByteString.copyFrom(
          (url ? Base64.getUrlDecoder() : Base64.getDecoder()).decode(content));
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  private static Object named(FieldDescriptor field, String name) {
    EnumValueDescriptor value = field.getEnumType().findValueByName(name);
    return value == null ? UNKNOWN : value;
  }

  private static @Nullable Object numbered(FieldDescriptor field, String content) {
    BigInteger number = whole(content);
    return number == null || number.bitLength() > 31
        ? null
        : field.getEnumType().findValueByNumberCreatingIfUnknown(number.intValue());
  }

  private static @Nullable Object integer(FieldDescriptor field, String content) {
    BigInteger number = whole(content);
    if (number == null) {
      return null;
    }
    boolean isInt = field.getJavaType() == FieldDescriptor.JavaType.INT;
    int bits = isInt ? 32 : 64;
    boolean unsigned =
        switch (field.getType()) {
          case UINT32, UINT64, FIXED32, FIXED64 -> true;
          default -> false;
        };
    if (unsigned ? number.signum() < 0 || number.bitLength() > bits : number.bitLength() >= bits) {
      return null;
    }
    return isInt ? (Object) number.intValue() : (Object) number.longValue();
  }

  /// A number without a fraction, however it is written.
  private static @Nullable BigInteger whole(String content) {
    if (content.length() > MAX_NUMBER_LENGTH || !NUMBER.matcher(content).matches()) {
      return null;
    }
    BigDecimal number = new BigDecimal(content);
    if (number.signum() == 0) {
      return BigInteger.ZERO;
    }
    if ((long) number.precision() - number.scale() > MAX_DIGITS) {
      return null;
    }
    try {
      return number.toBigIntegerExact();
    } catch (ArithmeticException e) {
      return null;
    }
  }

  // ---- text -------------------------------------------------------------------------------------

  private void skipSpace() {
    while (JsonSyntax.isSpace(text[at])) {
      at++;
    }
  }

  private void skipValue() {
    JsonSyntax syntax = new JsonSyntax();
    while (at < text.length) {
      switch (syntax.next(text[at] & 0xff)) {
        case MORE -> at++;
        case END -> {
          at++;
          return;
        }
        case END_BEFORE -> {
          return;
        }
      }
    }
  }

  /// The token at `begin` as it is written: of an object or array its bracket.
  private String token(int begin) {
    if (text[begin] == '{' || text[begin] == '[') {
      return String.valueOf((char) text[begin]);
    }
    int after = at;
    at = begin;
    skipValue();
    String token = new String(text, begin, at - begin, StandardCharsets.UTF_8);
    at = after;
    return token;
  }

  /// The string that begins here.
  private String string() {
    int begin = at++;
    StringBuilder content = new StringBuilder();
    int run = at;
    while (text[at] != '"') {
      if (text[at] != '\\') {
        at++;
        continue;
      }
      content.append(utf8(run, begin));
      char escaped = (char) text[at + 1];
      at += 2;
      switch (escaped) {
        case 'b' -> content.append('\b');
        case 'f' -> content.append('\f');
        case 'n' -> content.append('\n');
        case 'r' -> content.append('\r');
        case 't' -> content.append('\t');
        case 'u' -> content.append(codePoint());
        default -> content.append(escaped);
      }
      run = at;
    }
    content.append(utf8(run, begin));
    at++;
    return content.toString();
  }

  private CharSequence utf8(int run, int stringAt) {
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(text, run, at - run));
    } catch (CharacterCodingException e) {
      throw error("syntax error %s: invalid UTF-8 in string".formatted(position(stringAt)));
    }
  }

  /// What stands behind `\\u`, with its second half where it has one.
  private String codePoint() {
    char first = hex(at);
    at += 4;
    if (!Character.isSurrogate(first)) {
      return String.valueOf(first);
    }
    if (text[at] == '\\' && text[at + 1] == 'u') {
      char second = hex(at + 2);
      if (Character.isSurrogatePair(first, second)) {
        at += 6;
        return String.valueOf(new char[] {first, second});
      }
    }
    throw error("unexpected EOF");
  }

  private char hex(int digitsAt) {
    return (char) Integer.parseInt(new String(text, digitsAt, 4, StandardCharsets.ISO_8859_1), 16);
  }

  private EtcdException wrong(int where, String what) {
    return error(position(where) + ": " + what);
  }

  private static EtcdException error(String what) {
    return JsonSyntax.error("proto: " + what);
  }

  /// Line and column, counted in characters from 1.
  private String position(int where) {
    int line = 1;
    int lineAt = 0;
    for (int i = 0; i < where; i++) {
      if (text[i] == '\n') {
        line++;
        lineAt = i + 1;
      }
    }
    String before = new String(text, lineAt, where - lineAt, StandardCharsets.UTF_8);
    return "(line %d:%d)".formatted(line, before.codePointCount(0, before.length()) + 1);
  }
}
