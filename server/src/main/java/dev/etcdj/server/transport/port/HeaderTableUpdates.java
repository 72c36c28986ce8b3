package dev.etcdj.server.transport.port;

import dev.etcdj.proto.check.OwnedBy;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.EmptyHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Settings;

/// Keeps the HPACK encoder from announcing a table size that the client no longer allows, and from
/// using more than the default size. Error texts quote requests, so a client that allows a large
/// table could fill the heap with it.
///
/// Netty queues one size update for each SETTINGS frame until the next header block. If two frames
/// lower the size, the first update exceeds the client's present limit, which is a compression
/// error (RFC 7541, 6.3). This replaces the queued updates by two that are always valid: 0, then
/// the present size (RFC 7541, 4.2).
@OwnedBy("event-loop")
final class HeaderTableUpdates extends Http2FrameListenerDecorator {
  /// RFC 9113, 6.5.2.
  private static final int DEFAULT_HEADER_TABLE_SIZE = 4_096;

  private final DefaultHttp2HeadersEncoder hpack;
  private boolean sizeWasSet;

  private HeaderTableUpdates(Http2ConnectionHandler codec) {
    super(codec.decoder().frameListener());
    this.hpack =
        (DefaultHttp2HeadersEncoder) codec.encoder().configuration().headersConfiguration();
  }

  /// Before the first frame of a connection.
  static void install(Http2ConnectionHandler codec) {
    codec.decoder().frameListener(new HeaderTableUpdates(codec));
  }

  @Override
  public void onSettingsRead(ChannelHandlerContext ctx, Http2Settings settings)
      throws Http2Exception {
    if (settings.headerTableSize() != null) {
      if (sizeWasSet || settings.headerTableSize() > DEFAULT_HEADER_TABLE_SIZE) {
        replaceQueuedUpdates();
      }
      sizeWasSet = true;
    }
    listener.onSettingsRead(ctx, settings);
  }

  private void replaceQueuedUpdates() throws Http2Exception {
    long size = Math.min(hpack.maxHeaderTableSize(), DEFAULT_HEADER_TABLE_SIZE);
    // Netty queues an update only for a change, so the size must not be 0 before it is set to 0.
    hpack.maxHeaderTableSize(1);
    ByteBuf discarded = Unpooled.buffer();
    hpack.encodeHeaders(0, EmptyHttp2Headers.INSTANCE, discarded);
    discarded.release();
    hpack.maxHeaderTableSize(0);
    hpack.maxHeaderTableSize(size);
  }
}
