package dev.etcdj.proto.x509;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateParsingException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// One DER element (ITU-T X.690), and a cursor over the elements inside it. One thread.
final class Der {
  static final int BOOLEAN = 0x01;
  static final int INTEGER = 0x02;
  static final int BIT_STRING = 0x03;
  static final int OCTET_STRING = 0x04;
  static final int OID = 0x06;
  static final int SEQUENCE = 0x30;
  static final int SET = 0x31;

  /// Add the number of a context-specific tag to one of these.
  static final int PRIMITIVE = 0x80;

  static final int CONSTRUCTED = 0xa0;

  final int tag;
  private final byte[] bytes;
  private final int start;
  private final int contentStart;
  private final int end;
  private int position;

  private Der(int tag, byte[] bytes, int start, int contentStart, int end) {
    this.tag = tag;
    this.bytes = bytes;
    this.start = start;
    this.contentStart = contentStart;
    this.end = end;
    this.position = contentStart;
  }

  /// A cursor over the elements in `bytes`.
  static Der over(byte[] bytes) {
    return new Der(0, bytes, 0, 0, bytes.length);
  }

  boolean hasNext() {
    return position < end;
  }

  Der next() throws CertificateParsingException {
    int at = position;
    require(end - at >= 2 && (bytes[at] & 0x1f) != 0x1f);
    int nextTag = Byte.toUnsignedInt(bytes[at++]);
    int length = Byte.toUnsignedInt(bytes[at++]);
    if (length > 0x7f) {
      int count = length & 0x7f;
      require(count >= 1 && count <= 3 && end - at >= count && bytes[at] != 0);
      length = 0;
      for (int i = 0; i < count; i++) {
        length = length << 8 | Byte.toUnsignedInt(bytes[at++]);
      }
      require(length > 0x7f);
    }
    require(length <= end - at);
    Der element = new Der(nextTag, bytes, position, at, at + length);
    position = at + length;
    return element;
  }

  Der next(int wanted) throws CertificateParsingException {
    Der element = next();
    require(element.tag == wanted);
    return element;
  }

  /// The next element if it has this tag.
  @Nullable Der optional(int wanted) throws CertificateParsingException {
    return hasNext() && Byte.toUnsignedInt(bytes[position]) == wanted ? next() : null;
  }

  /// Reads a boolean whose default is false.
  boolean flag() throws CertificateParsingException {
    Der flag = optional(BOOLEAN);
    if (flag == null) {
      return false;
    }
    byte[] value = flag.content();
    require(value.length == 1 && (value[0] == 0 || value[0] == -1));
    return value[0] != 0;
  }

  byte[] encoded() {
    return Arrays.copyOfRange(bytes, start, end);
  }

  byte[] content() {
    return Arrays.copyOfRange(bytes, contentStart, end);
  }

  BigInteger integer() throws CertificateParsingException {
    byte[] content = content();
    require(content.length > 0);
    BigInteger value = new BigInteger(content);
    require(value.toByteArray().length == content.length);
    return value;
  }

  /// An integer that is not negative; larger ones than an `int` holds become the largest.
  int count() throws CertificateParsingException {
    BigInteger value = integer();
    require(value.signum() >= 0);
    return value.bitLength() > 31 ? Integer.MAX_VALUE : value.intValue();
  }

  /// The bytes of a bit string.
  byte[] bits() throws CertificateParsingException {
    require(end > contentStart && Byte.toUnsignedInt(bytes[contentStart]) < 8);
    int unused = bytes[contentStart];
    require(unused == 0 || (end - contentStart > 1 && (bytes[end - 1] & (1 << unused) - 1) == 0));
    return Arrays.copyOfRange(bytes, contentStart + 1, end);
  }

  String ascii() throws CertificateParsingException {
    for (int i = contentStart; i < end; i++) {
      require(bytes[i] >= 0);
    }
    return new String(bytes, contentStart, end - contentStart, StandardCharsets.US_ASCII);
  }

  /// An object identifier in dotted form.
  String oid() throws CertificateParsingException {
    require(end > contentStart && end - contentStart <= 256 && bytes[end - 1] >= 0);
    StringBuilder text = new StringBuilder();
    BigInteger arc = BigInteger.ZERO;
    for (int i = contentStart; i < end; i++) {
      require(arc.signum() != 0 || bytes[i] != (byte) 0x80);
      arc = arc.shiftLeft(7).or(BigInteger.valueOf(bytes[i] & 0x7f));
      if (bytes[i] >= 0) {
        if (text.isEmpty()) {
          int first = arc.bitLength() > 7 ? 2 : Math.min(2, arc.intValue() / 40);
          text.append(first);
          arc = arc.subtract(BigInteger.valueOf(40L * first));
        }
        text.append('.').append(arc);
        arc = BigInteger.ZERO;
      }
    }
    return text.toString();
  }

  /// Encodes an element of less than 64 KiB.
  static byte[] encode(int tag, byte[]... parts) {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      content.writeBytes(part);
    }
    ByteArrayOutputStream element = new ByteArrayOutputStream();
    element.write(tag);
    int length = content.size();
    if (length > 0xff) {
      element.write(0x82);
      element.write(length >> 8);
    } else if (length > 0x7f) {
      element.write(0x81);
    }
    element.write(length);
    element.writeBytes(content.toByteArray());
    return element.toByteArray();
  }

  static void require(boolean condition) throws CertificateParsingException {
    if (!condition) {
      throw new CertificateParsingException("x509: malformed certificate");
    }
  }
}
