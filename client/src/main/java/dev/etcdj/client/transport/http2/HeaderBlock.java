package dev.etcdj.client.transport.http2;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Headers as HTTP/2 has them (RFC 7541), without a dynamic table: this side writes plain text and
/// tells the other that it remembers nothing.
final class HeaderBlock {
  private static final int LENGTH_BITS = 7;

  /// RFC 7541 appendix A, from index 1 on: names, each with its value behind the first blank.
  private static final String[] STATIC_TABLE = {
    ":authority",
    ":method GET",
    ":method POST",
    ":path /",
    ":path /index.html",
    ":scheme http",
    ":scheme https",
    ":status 200",
    ":status 204",
    ":status 206",
    ":status 304",
    ":status 400",
    ":status 404",
    ":status 500",
    "accept-charset",
    "accept-encoding gzip, deflate",
    "accept-language",
    "accept-ranges",
    "accept",
    "access-control-allow-origin",
    "age",
    "allow",
    "authorization",
    "cache-control",
    "content-disposition",
    "content-encoding",
    "content-language",
    "content-length",
    "content-location",
    "content-range",
    "content-type",
    "cookie",
    "date",
    "etag",
    "expect",
    "expires",
    "from",
    "host",
    "if-match",
    "if-modified-since",
    "if-none-match",
    "if-range",
    "if-unmodified-since",
    "last-modified",
    "link",
    "location",
    "max-forwards",
    "proxy-authenticate",
    "proxy-authorization",
    "range",
    "referer",
    "refresh",
    "retry-after",
    "server",
    "set-cookie",
    "strict-transport-security",
    "transfer-encoding",
    "user-agent",
    "vary",
    "via",
    "www-authenticate"
  };

  /// A name in lower case and its value.
  record Header(String name, byte[] value) {
    Header(String name, String value) {
      this(name, value.getBytes(US_ASCII));
    }

    String text() {
      return new String(value, US_ASCII);
    }
  }

  private final byte[] block;
  private int at;

  private HeaderBlock(byte[] block) {
    this.block = block;
  }

  static byte[] encode(List<Header> headers) {
    ByteArrayOutputStream block = new ByteArrayOutputStream();
    for (Header header : headers) {
      block.write(0); // never indexed by anybody, with a name of its own
      string(header.name().getBytes(US_ASCII), block);
      string(header.value(), block);
    }
    return block.toByteArray();
  }

  private static void string(byte[] text, ByteArrayOutputStream to) {
    int most = (1 << LENGTH_BITS) - 1;
    if (text.length < most) {
      to.write(text.length);
    } else {
      to.write(most);
      int rest = text.length - most;
      for (; rest >= 0x80; rest >>>= 7) {
        to.write(rest & 0x7f | 0x80);
      }
      to.write(rest);
    }
    to.writeBytes(text);
  }

  /// @throws IOException when the block is damaged, or refers to what it was not to remember
  static List<Header> decode(byte[] block) throws IOException {
    try {
      return new HeaderBlock(block).headers();
    } catch (IndexOutOfBoundsException e) {
      throw new IOException("the header block is truncated", e);
    }
  }

  private List<Header> headers() throws IOException {
    List<Header> headers = new ArrayList<>();
    while (at < block.length) {
      int first = block[at];
      if (first < 0) { // 1…: an entry of the table
        String[] entry = entry(integer(7));
        headers.add(new Header(entry[0], entry.length > 1 ? entry[1] : ""));
      } else if ((first & 0xe0) == 0x20) { // 001…: how much it would remember
        integer(5);
      } else { // 01…, 0001… and 0000…: a name or its place in the table, and a value
        int place = integer((first & 0x40) != 0 ? 6 : 4);
        String name = place == 0 ? new String(string(), US_ASCII) : entry(place)[0];
        headers.add(new Header(name, string()));
      }
    }
    return headers;
  }

  private static String[] entry(int index) throws IOException {
    if (index < 1 || index > STATIC_TABLE.length) {
      throw new IOException("header index " + index + " is not in the static table");
    }
    return STATIC_TABLE[index - 1].split(" ", 2);
  }

  private byte[] string() throws IOException {
    boolean huffman = block[at] < 0;
    int length = integer(LENGTH_BITS);
    int start = at;
    at = Math.addExact(start, length);
    if (at > block.length) {
      throw new IOException("the header block is truncated");
    }
    return huffman
        ? HuffmanCode.decode(block, start, at)
        : java.util.Arrays.copyOfRange(block, start, at);
  }

  /// An integer whose first part has `bits` bits (RFC 7541 §5.1).
  private int integer(int bits) throws IOException {
    int most = (1 << bits) - 1;
    int value = block[at++] & most;
    if (value < most) {
      return value;
    }
    for (int shift = 0; shift <= 21; shift += 7) {
      int part = block[at++];
      value += (part & 0x7f) << shift;
      if (part >= 0) {
        return value;
      }
    }
    throw new IOException("an integer in the header block is too large");
  }
}
