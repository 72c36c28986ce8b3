package dev.etcdj.server.transport.port;

import dev.etcdj.proto.check.OwnedBy;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http2.DefaultHttp2FrameReader;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import org.jspecify.annotations.Nullable;

/// Looks at the first request of an HTTP/2 connection whose client may want either gRPC or the HTTP
/// routes. It consumes nothing, so the codec that is chosen reads the connection from its preface.
///
/// Some clients wait for the server's SETTINGS before they send a request. They get an empty one.
/// Its acknowledgement is cut out of the input, because the codec would take it for that of its
/// own.
@OwnedBy("event-loop")
final class FirstRequest extends Http2FrameAdapter implements AutoCloseable {
  private static final int PREFACE_BYTES = 24;
  private static final int HEADER_BYTES = Http2CodecUtil.FRAME_HEADER_LENGTH;

  /// A client may send a window of data and some headers before it acknowledges. Beyond this, the
  /// connection is closed.
  private static final int MAX_BUFFERED_BYTES = 256 << 10;

  enum Kind {
    GRPC,
    HTTP,
    INVALID
  }

  private final DefaultHttp2FrameReader reader =
      new DefaultHttp2FrameReader(new DefaultHttp2HeadersDecoder(false, MAX_BUFFERED_BYTES));

  /// From the input's reader index to the first frame that has not been looked at.
  private int offset = PREFACE_BYTES;

  private boolean acknowledged;
  private @Nullable Kind kind;

  FirstRequest(ChannelHandlerContext ctx) {
    byte[] settings = new byte[HEADER_BYTES];
    settings[3] = Http2FrameTypes.SETTINGS;
    ctx.writeAndFlush(Unpooled.wrappedBuffer(settings));
  }

  static boolean isGrpc(Http2Headers headers) {
    CharSequence type = headers.get(HttpHeaderNames.CONTENT_TYPE);
    return type != null && AsciiString.of(type).toLowerCase().startsWith("application/grpc");
  }

  /// @param in everything that the client has sent
  /// @return null until more has arrived
  @Nullable Kind inspect(ChannelHandlerContext ctx, ByteBuf in) {
    while (!(acknowledged && kind != null) && in.readableBytes() - offset >= HEADER_BYTES) {
      int at = in.readerIndex() + offset;
      int length = HEADER_BYTES + in.getUnsignedMedium(at);
      if (offset + length > MAX_BUFFERED_BYTES) {
        return Kind.INVALID;
      }
      if (in.readableBytes() - offset < length) {
        return null;
      }
      boolean isAck =
          in.getByte(at + 3) == Http2FrameTypes.SETTINGS && (in.getByte(at + 4) & 1) != 0;
      if (isAck && length == HEADER_BYTES && !acknowledged) {
        acknowledged = true;
        byte[] before = new byte[offset];
        in.getBytes(in.readerIndex(), before).skipBytes(length).setBytes(in.readerIndex(), before);
        continue;
      }
      try {
        if (kind == null) {
          reader.readFrame(ctx, in.slice(at, length), this);
        }
      } catch (Http2Exception malformed) {
        // gRPC's codec reads the same frame and tells the client what is wrong.
        assumeGrpc();
      }
      offset += length;
    }
    return acknowledged ? kind : null;
  }

  /// For a client that stays idle. Channels of gRPC do; HTTP clients connect to send a request.
  void assumeGrpc() {
    if (kind == null) {
      kind = Kind.GRPC;
    }
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext ctx, int id, Http2Headers headers, int padding, boolean ends) {
    kind = isGrpc(headers) ? Kind.GRPC : Kind.HTTP;
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext ctx,
      int id,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean ends) {
    onHeadersRead(ctx, id, headers, padding, ends);
  }

  @Override
  public void close() {
    reader.close();
  }
}
