package dev.etcdj.client.transport.http2;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;

/// A frame of HTTP/2 (RFC 9113 §4.1 and §6).
///
/// @param stream 0 for the connection itself
record Frame(int type, int flags, int stream, byte[] payload) {
  static final int DATA = 0;
  static final int HEADERS = 1;
  static final int RST_STREAM = 3;
  static final int SETTINGS = 4;
  static final int PING = 6;
  static final int GOAWAY = 7;
  static final int WINDOW_UPDATE = 8;
  static final int CONTINUATION = 9;

  static final int ACK = 1;
  static final int END_STREAM = 1;
  static final int END_HEADERS = 4;
  private static final int PADDED = 8;
  private static final int PRIORITY = 0x20;

  /// What a side may send before it was allowed more.
  static final int MAX_PAYLOAD_BYTES = 16_384;

  private static final int HEAD_BYTES = 9;

  /// @throws IOException also for what is no frame: something else than HTTP/2 listens there
  static Frame read(DataInputStream in) throws IOException {
    int head = in.readInt();
    int length = head >>> 8;
    if (length > MAX_PAYLOAD_BYTES) {
      throw new IOException(
          "a frame of " + length + " bytes is too large; the server may not speak HTTP/2");
    }
    int flags = in.readUnsignedByte();
    int stream = in.readInt() & Integer.MAX_VALUE;
    return new Frame(head & 0xff, flags, stream, in.readNBytes(length)).whole(length);
  }

  private Frame whole(int length) throws IOException {
    if (payload.length < length) {
      throw new IOException("the connection ended within a frame");
    }
    return this;
  }

  void write(OutputStream out) throws IOException {
    ByteBuffer head = ByteBuffer.allocate(HEAD_BYTES);
    head.putInt(payload.length << 8 | type).put((byte) flags).putInt(stream);
    out.write(head.array());
    out.write(payload);
  }

  boolean has(int flag) {
    return (flags & flag) != 0;
  }

  /// Of data or headers, what is neither padding nor priority.
  byte[] content() throws IOException {
    int start = 0;
    int end = payload.length;
    if (has(PADDED)) {
      start = 1;
      end -= payload[0] & 0xff;
    }
    if (type == HEADERS && has(PRIORITY)) {
      start += 5;
    }
    if (start > end) {
      throw new IOException("the padding of a frame exceeds its payload");
    }
    return start == 0 && end == payload.length ? payload : Arrays.copyOfRange(payload, start, end);
  }
}
