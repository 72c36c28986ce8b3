package dev.etcdj.server.transport.port;

import dev.etcdj.proto.check.OwnedBy;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AttributeKey;
import java.util.concurrent.TimeUnit;

/// Makes a connection that the server gives up end as a lost connection, which every client reports
/// as UNAVAILABLE.
///
/// grpc-java would first reset each stream as cancelled, for example when the client has not
/// answered a ping. A client takes that for its own cancellation, and Go's watch never resumes from
/// it. Netty sends no reset on a stream that is marked as reset already.
@OwnedBy("event-loop")
final class ConnectionAbort extends Http2ConnectionAdapter {
  private static final AttributeKey<ConnectionAbort> KEY = AttributeKey.valueOf("connection-abort");

  /// The connection is closed after this long even if the client does not read the GOAWAY.
  private static final long FLUSH_MILLIS = 1_000;

  private final ChannelHandlerContext context;
  private final Http2Connection connection;
  private boolean draining;
  private boolean aborted;

  private ConnectionAbort(ChannelHandlerContext context, Http2Connection connection) {
    this.context = context;
    this.connection = connection;
  }

  /// @param context of the connection's HTTP/2 codec
  static void install(ChannelHandlerContext context, Http2Connection connection) {
    ConnectionAbort abort = new ConnectionAbort(context, connection);
    connection.addListener(abort);
    context.channel().attr(KEY).set(abort);
  }

  /// Gives the connection up, also if it is draining. Any thread.
  static void abort(Channel channel) {
    ConnectionAbort abort = channel.attr(KEY).get();
    if (abort != null && !channel.eventLoop().isShuttingDown()) {
      channel.eventLoop().execute(abort::abort);
    }
  }

  /// A graceful shutdown begins with the highest stream id (RFC 9113, 6.8), and its calls go on.
  @Override
  public void onGoAwaySent(int lastStreamId, long errorCode, ByteBuf debugData) {
    draining |= lastStreamId == Integer.MAX_VALUE;
    if (!draining || errorCode != Http2Error.NO_ERROR.code()) {
      abort();
    }
  }

  @Override
  public void onStreamActive(Http2Stream stream) {
    if (aborted) {
      stream.resetSent();
    }
  }

  private void abort() {
    if (aborted) {
      return;
    }
    aborted = true;
    try {
      connection.forEachActiveStream(stream -> stream.resetSent() != null);
    } catch (Http2Exception e) {
      throw new AssertionError("the visitor throws nothing", e);
    }
    // Later, so that the GOAWAY is written first.
    context
        .executor()
        .execute(
            () -> context.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(_ -> context.close()));
    var _ = context.executor().schedule(() -> context.close(), FLUSH_MILLIS, TimeUnit.MILLISECONDS);
  }
}
