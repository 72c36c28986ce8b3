package dev.etcdj.etcdctl.decode;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import java.io.IOException;
import java.util.zip.CRC32C;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;

/// Reads a value that the API server has compressed.
///
/// ```
/// "\0k8s" | algorithm (1) | CRC32C of all other bytes (4, little-endian) | body
/// algorithm 0: the body is the value
/// algorithm 1: the body is the value's length as a varint, then raw DEFLATE
/// ```
///
/// Source: k8s.io/apiserver v0.38, `pkg/storage/value/compression`.
final class CompressionFrame {
  static final ByteString MAGIC = ByteString.copyFromUtf8("\0k8s");

  private static final int CHECKSUM_OFFSET = 5;
  private static final int HEADER_BYTES = 9;
  private static final int STORED = 0;
  private static final int DEFLATE = 1;

  private CompressionFrame() {}

  static ByteString content(ByteString frame) throws IOException {
    if (frame.size() < HEADER_BYTES) {
      throw new IOException("its header is cut short");
    }
    ByteString body = frame.substring(HEADER_BYTES);
    CRC32C checksum = new CRC32C();
    checksum.update(frame.substring(0, CHECKSUM_OFFSET).asReadOnlyByteBuffer());
    checksum.update(body.asReadOnlyByteBuffer());
    if ((int) checksum.getValue()
        != frame.substring(CHECKSUM_OFFSET).newCodedInput().readFixed32()) {
      throw new IOException("its checksum is wrong");
    }
    int algorithm = Byte.toUnsignedInt(frame.byteAt(MAGIC.size()));
    return switch (algorithm) {
      case STORED -> body;
      case DEFLATE -> inflate(body);
      default -> throw new IOException("its algorithm " + algorithm + " is unknown");
    };
  }

  private static ByteString inflate(ByteString body) throws IOException {
    CodedInputStream in = body.newCodedInput();
    long declared = in.readUInt64();
    DecodeBudget.checkSize(declared);
    // The spare byte lets the inflater reach the end of the stream.
    byte[] content = new byte[(int) declared + 1];
    try (Inflater inflater = new Inflater(true)) {
      inflater.setInput(body.substring(in.getTotalBytesRead()).toByteArray());
      int length = inflater.inflate(content);
      if (length != declared || !inflater.finished() || inflater.getRemaining() > 0) {
        throw new IOException("it does not have the declared length");
      }
      return ByteString.copyFrom(content, 0, length);
    } catch (DataFormatException e) {
      throw new IOException(e.getMessage(), e);
    }
  }
}
