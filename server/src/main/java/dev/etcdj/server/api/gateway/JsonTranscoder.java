package dev.etcdj.server.api.gateway;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Base64;
import java.util.Deque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Turns one message from its wire form into JSON, in whatever pieces the wire form arrives. It
/// holds no more than a piece, whereas protobuf's printer needs the whole message as objects. The
/// text equals that of [JsonEncoder].
///
/// The member has written the message itself, so its fields are in the order of their numbers, and
/// not packed. The keys of its maps are strings. Unknown fields are left out: a stored message may
/// be from a newer release. One thread at a time.
final class JsonTranscoder {
  private enum Expected {
    TAG,
    NUMBER,
    LENGTH,
    CONTENT,
    UNKNOWN_NUMBER,
    UNKNOWN_LENGTH,
    SKIPPED_CONTENT
  }

  /// A message whose object is open.
  private static final class Level {
    final Descriptor type;

    /// The position behind it.
    final long end;

    /// The field that was printed last.
    @Nullable FieldDescriptor last;

    Level(Descriptor type, long end) {
      this.type = type;
      this.end = end;
    }

    /// An entry of a map is no object, but a name and a value in the map's object.
    boolean isMapEntry() {
      return type.getOptions().getMapEntry();
    }
  }

  private final Deque<Level> levels = new ArrayDeque<>();
  private final ByteArrayOutputStream json = new ByteArrayOutputStream();

  /// What has arrived of a string, or the bytes that do not fill a group of base64 yet.
  private final ByteArrayOutputStream content = new ByteArrayOutputStream();

  private Expected expected = Expected.TAG;
  private @Nullable FieldDescriptor field;
  private long position;
  private long contentEnd;
  private long varint;
  private int shift;
  private boolean measuring;
  private long skippedBase64Bytes;

  /// @param bytes the length of the wire form, at least 1
  JsonTranscoder(Descriptor type, long bytes) {
    open(type, bytes);
  }

  /// Reads all of `wire`, and returns the JSON that it completes.
  byte[] transcode(ByteBuf wire) {
    read(wire);
    byte[] text = json.toByteArray();
    json.reset();
    return text;
  }

  /// As [#transcode], but skips keys and values and returns only a length. The lengths of all
  /// pieces add up to that of the message's JSON. A transcoder either measures or prints.
  long measure(ByteBuf wire) {
    measuring = true;
    read(wire);
    long bytes = json.size() + skippedBase64Bytes;
    json.reset();
    skippedBase64Bytes = 0;
    return bytes;
  }

  private void read(ByteBuf wire) {
    while (wire.isReadable()) {
      if (expected == Expected.CONTENT) {
        readContent(wire);
      } else if (expected == Expected.SKIPPED_CONTENT) {
        int bytes = (int) Math.min(wire.readableBytes(), contentEnd - position);
        wire.skipBytes(bytes);
        position += bytes;
        skip(contentEnd - position);
      } else {
        readVarintByte(wire.readByte());
      }
      while (expected == Expected.TAG && !levels.isEmpty() && levels.element().end == position) {
        Level closed = levels.pop();
        print(closed.isMapEntry() ? "" : closing(closed.last) + "}");
      }
    }
  }

  private void readVarintByte(byte next) {
    position++;
    varint |= (next & 0x7fL) << shift;
    shift += 7;
    if (next < 0) {
      return;
    }
    long value = varint;
    varint = 0;
    shift = 0;
    switch (expected) {
      case TAG -> tag((int) value);
      case NUMBER -> number(value);
      case LENGTH -> length(value);
      case UNKNOWN_NUMBER -> skip(0);
      case UNKNOWN_LENGTH -> skip(value);
      case CONTENT, SKIPPED_CONTENT -> throw new IllegalStateException("content is no varint");
    }
  }

  private void tag(int tag) {
    Descriptor type = levels.element().type;
    field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
    int wireType = WireFormat.getTagWireType(tag);
    if (field == null) {
      switch (wireType) {
        case WireFormat.WIRETYPE_VARINT -> expected = Expected.UNKNOWN_NUMBER;
        case WireFormat.WIRETYPE_LENGTH_DELIMITED -> expected = Expected.UNKNOWN_LENGTH;
        case WireFormat.WIRETYPE_FIXED32 -> skip(Integer.BYTES);
        case WireFormat.WIRETYPE_FIXED64 -> skip(Long.BYTES);
        default -> throw unprintable(tag, type);
      }
    } else if (wireType == field.getLiteType().getWireType()) {
      expected = wireType == WireFormat.WIRETYPE_VARINT ? Expected.NUMBER : Expected.LENGTH;
    } else {
      throw unprintable(tag, type);
    }
  }

  private static IllegalStateException unprintable(int tag, Descriptor type) {
    return new IllegalStateException("cannot print tag " + tag + " of " + type.getFullName());
  }

  private void skip(long bytes) {
    contentEnd = position + bytes;
    expected = bytes == 0 ? Expected.TAG : Expected.SKIPPED_CONTENT;
  }

  private FieldDescriptor field() {
    return Objects.requireNonNull(field);
  }

  private void number(long value) {
    expected = Expected.TAG;
    printName();
    switch (field().getType()) {
      case INT64 -> print("\"" + value + "\"");
      case UINT64 -> print("\"" + Long.toUnsignedString(value) + "\"");
      case INT32 -> print(Integer.toString((int) value));
      case UINT32 -> print(Long.toString(value));
      case BOOL -> print(Boolean.toString(value != 0));
      case ENUM -> {
        EnumValueDescriptor known = field().getEnumType().findValueByNumber((int) value);
        print(known == null ? Integer.toString((int) value) : "\"" + known.getName() + "\"");
      }
      default -> throw new IllegalStateException("cannot print " + field().getFullName());
    }
  }

  private void length(long bytes) {
    printName();
    if (field().getType() == FieldDescriptor.Type.MESSAGE) {
      expected = Expected.TAG;
      open(field().getMessageType(), position + bytes);
      return;
    }
    if (measuring && field().getType() == FieldDescriptor.Type.BYTES) {
      print("\"\"");
      skippedBase64Bytes += Math.ceilDiv(bytes, 3) * 4;
      skip(bytes);
      return;
    }
    expected = Expected.CONTENT;
    contentEnd = position + bytes;
    if (field().getType() == FieldDescriptor.Type.BYTES) {
      print("\"");
    }
    readContent(Unpooled.EMPTY_BUFFER);
  }

  private void open(Descriptor type, long end) {
    levels.push(new Level(type, end));
    print(levels.element().isMapEntry() ? "" : "{");
  }

  private void readContent(ByteBuf wire) {
    byte[] piece = new byte[(int) Math.min(wire.readableBytes(), contentEnd - position)];
    wire.readBytes(piece);
    content.writeBytes(piece);
    position += piece.length;
    boolean ends = position == contentEnd;
    if (field().getType() == FieldDescriptor.Type.BYTES) {
      byte[] bytes = content.toByteArray();
      int rest = ends ? 0 : bytes.length % 3;
      json.writeBytes(Base64.getEncoder().encode(Arrays.copyOf(bytes, bytes.length - rest)));
      print(ends ? "\"" : "");
      content.reset();
      content.write(bytes, bytes.length - rest, rest);
    } else if (ends) {
      json.writeBytes(
          new JsonEncoder().string(content.toString(StandardCharsets.UTF_8)).toByteArray());
      content.reset();
    }
    expected = ends ? Expected.TAG : Expected.CONTENT;
  }

  /// Prints what stands before a value: its field's name, or the comma in a list.
  private void printName() {
    Level level = levels.element();
    if (level.isMapEntry()) {
      print(field().getName().equals("key") ? "" : ":");
      return;
    }
    if (field().equals(level.last)) {
      print(",");
      return;
    }
    if (level.last != null) {
      print(closing(level.last) + ",");
    }
    print("\"" + field().getName() + "\":");
    print(field().isMapField() ? "{" : field().isRepeated() ? "[" : "");
    level.last = field;
  }

  /// What ends the values of a field.
  private static String closing(@Nullable FieldDescriptor field) {
    return field == null || !field.isRepeated() ? "" : field.isMapField() ? "}" : "]";
  }

  private void print(String text) {
    json.writeBytes(text.getBytes(StandardCharsets.ISO_8859_1));
  }
}
