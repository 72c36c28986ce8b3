package dev.etcdj.server.transport.direct;

import io.grpc.Drainable;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Stream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An encoded answer behind gRPC's prefix. One thread at a time.
abstract sealed class AnswerBody extends OutputStream {
  /// Of each message: whether it is compressed, and its length.
  static final int PREFIX_BYTES = 5;

  /// The size of the buffers of a long response, unless its [Sink] wants another.
  static final int PIECE_BYTES = 512 << 10;

  private final int messageBytes;

  private AnswerBody(int messageBytes) {
    this.messageBytes = messageBytes;
  }

  /// Takes each buffer of a long response but the last, as soon as it is full.
  interface Sink {
    /// The size of the buffers.
    int pieceBytes();

    void send(ByteBuf piece);
  }

  /// @param message knows its length and can be drained, as all of protobuf's and ours
  /// @param compressed what the prefix says about `message`
  /// @param sink null to keep all buffers
  static AnswerBody of(
      InputStream message, boolean compressed, ByteBufAllocator allocator, @Nullable Sink sink)
      throws IOException {
    try (message) {
      int bytes = message.available();
      AnswerBody body =
          bytes <= Framed.MAX_BYTES ? new Framed(bytes) : new Pieces(bytes, allocator, sink);
      try {
        byte[] prefix = putInt(new byte[PREFIX_BYTES], 1, bytes);
        prefix[0] = (byte) (compressed ? 1 : 0);
        body.write(prefix);
        ((Drainable) message).drainTo(body);
        return body;
      } catch (IOException | RuntimeException | Error failure) {
        body.release();
        throw failure;
      }
    }
  }

  private static byte[] putInt(byte[] into, int at, int value) {
    into[at] = (byte) (value >> 24);
    into[at + 1] = (byte) (value >> 16);
    into[at + 2] = (byte) (value >> 8);
    into[at + 3] = (byte) value;
    return into;
  }

  final int messageBytes() {
    return messageBytes;
  }

  /// What it takes of the client's windows.
  final int dataBytes() {
    return PREFIX_BYTES + messageBytes;
  }

  /// The contents of its DATA frames. The caller releases them.
  abstract List<ByteBuf> data();

  /// For one that is not sent.
  final void release() {
    data().forEach(ByteBuf::release);
  }

  @Override
  public final void write(int one) throws IOException {
    write(new byte[] {(byte) one});
  }

  /// A short answer, in one array with the frames of a call that succeeds (RFC 9113, 4.1):
  ///
  /// ```text
  /// HEADERS  :status 200, content-type application/grpc
  /// DATA     prefix, message
  /// HEADERS  grpc-status 0; end of stream
  /// ```
  ///
  /// The headers are literals that enter no table (RFC 7541, 6.2.2), so they hold on any
  /// connection.
  static final class Framed extends AnswerBody {
    private static final int MAX_BYTES = 4_000;
    private static final int FRAME_HEAD_BYTES = 9;
    private static final int STREAM_AT = 5;
    private static final byte[] HEADERS =
        headersFrame(Http2Flags.END_HEADERS, "\u0088\u000f\u0010\u0010application/grpc");
    private static final byte[] TRAILERS =
        headersFrame(
            Http2Flags.END_HEADERS | Http2Flags.END_STREAM, "\0\u000bgrpc-status\u0001" + "0");
    private static final int DATA_AT = HEADERS.length + FRAME_HEAD_BYTES;

    private final byte[] frames;
    private int filled = DATA_AT;

    private Framed(int messageBytes) {
      super(messageBytes);
      frames = Arrays.copyOf(HEADERS, DATA_AT + dataBytes() + TRAILERS.length);
    }

    private static byte[] headersFrame(int flags, String block) {
      return ByteBuffer.allocate(FRAME_HEAD_BYTES + block.length())
          .putInt(block.length() << 8 | Http2FrameTypes.HEADERS)
          .put((byte) flags)
          .putInt(0)
          .put(block.getBytes(StandardCharsets.ISO_8859_1))
          .array();
    }

    @Override
    public void write(byte[] bytes, int from, int length) {
      System.arraycopy(bytes, from, frames, filled, length);
      filled += length;
    }

    /// All frames, or those behind the first when the stream has had its headers.
    ByteBuf frames(Http2Stream stream) {
      System.arraycopy(TRAILERS, 0, frames, filled, TRAILERS.length);
      putInt(frames, STREAM_AT, stream.id());
      fillDataHead(stream);
      putInt(frames, filled + STREAM_AT, stream.id());
      return Unpooled.wrappedBuffer(frames).skipBytes(stream.isHeadersSent() ? HEADERS.length : 0);
    }

    /// The DATA frame alone.
    ByteBuf dataFrame(Http2Stream stream) {
      fillDataHead(stream);
      return Unpooled.wrappedBuffer(frames).setIndex(HEADERS.length, filled);
    }

    private void fillDataHead(Http2Stream stream) {
      putInt(frames, HEADERS.length, dataBytes() << 8 | Http2FrameTypes.DATA);
      putInt(frames, HEADERS.length + STREAM_AT, stream.id());
    }

    @Override
    List<ByteBuf> data() {
      return List.of(Unpooled.wrappedBuffer(frames, DATA_AT, dataBytes()));
    }
  }

  /// A longer answer, in the transport's buffers. Each is free again as soon as it was sent.
  private static final class Pieces extends AnswerBody {
    private final ByteBufAllocator allocator;
    private final List<ByteBuf> pieces = new ArrayList<>();
    private final @Nullable Sink sink;
    private ByteBuf last = Unpooled.EMPTY_BUFFER;
    private int allocatedBytes;

    Pieces(int messageBytes, ByteBufAllocator allocator, @Nullable Sink sink) {
      super(messageBytes);
      this.allocator = allocator;
      this.sink = sink;
    }

    @Override
    public void write(byte[] bytes, int from, int length) {
      for (int done = 0; done < length; ) {
        if (!last.isWritable()) {
          if (allocatedBytes == dataBytes()) {
            throw new IllegalStateException("a response is longer than it has announced");
          }
          if (sink != null && !pieces.isEmpty()) {
            last = Unpooled.EMPTY_BUFFER;
            sink.send(pieces.removeLast());
          }
          int size =
              Math.min(
                  sink == null ? PIECE_BYTES : sink.pieceBytes(), dataBytes() - allocatedBytes);
          allocatedBytes += size;
          last = allocator.directBuffer(size, size);
          pieces.add(last);
        }
        int step = Math.min(length - done, last.writableBytes());
        last.writeBytes(bytes, from + done, step);
        done += step;
      }
    }

    @Override
    List<ByteBuf> data() {
      return pieces;
    }
  }
}
