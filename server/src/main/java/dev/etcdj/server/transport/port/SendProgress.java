package dev.etcdj.server.transport.port;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.server.transport.call.ConnectionStreams;
import dev.etcdj.server.transport.grpcnetty.GrpcCodec;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import io.grpc.Status;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.concurrent.TimeUnit;

/// Derives from the flow-control windows how much a client has taken, so that sending costs
/// nothing extra: the bytes written are the window that was granted, less the window that is left.
@OwnedBy("event-loop")
final class SendProgress extends Http2FrameListenerDecorator implements ConnectionStreams {
  /// A reset frees its stream's data when it reaches the socket. The connection is closed if that
  /// takes longer than this.
  private static final long RESET_SECONDS = 10;

  private static final Status UNREAD = Status.CANCELLED.withDescription("the client does not read");

  private final GrpcCodec codec;
  private final Channel channel;
  private final Http2Connection connection;
  private final Http2RemoteFlowController windows;
  private final Http2Connection.PropertyKey grantedKey;
  private final Http2Connection.PropertyKey blockedKey;
  private long polls;

  /// The largest window that the connection has had. What is missing of it has not reached the
  /// client.
  private int largestWindow = Http2CodecUtil.DEFAULT_WINDOW_SIZE;

  /// A stream has used up its window after `streamBytes`, and `connectionBytes` of all streams.
  private record Blocked(long streamBytes, long connectionBytes) {}

  private SendProgress(GrpcCodec codec, Channel channel) {
    super(codec.handler().decoder().frameListener());
    this.codec = codec;
    this.channel = channel;
    this.connection = codec.handler().connection();
    this.windows = codec.handler().encoder().flowController();
    this.blockedKey = connection.newKey();
    this.grantedKey = connection.newKey();
  }

  /// Call it before the first frame of a connection.
  static ConnectionStreams install(GrpcCodec codec, Channel channel) {
    SendProgress progress = new SendProgress(codec, channel);
    codec.handler().decoder().frameListener(progress);
    return progress;
  }

  @Override
  public void onWindowUpdateRead(ChannelHandlerContext ctx, int id, int bytes)
      throws Http2Exception {
    Http2Stream stream = connection.stream(id);
    stream.setProperty(grantedKey, granted(stream) + bytes);
    largestWindow = Math.max(largestWindow, windows.windowSize(connection.connectionStream()));
    listener.onWindowUpdateRead(ctx, id, bytes);
  }

  private long granted(Http2Stream stream) {
    Long bytes = stream.getProperty(grantedKey);
    return bytes == null ? 0 : bytes;
  }

  @Override
  public int newestId() {
    return connection.remote().lastStreamCreated();
  }

  @Override
  public long sendProgress(int id) {
    Http2Stream stream = connection.stream(id);
    if (stream == null) {
      return 0;
    }
    if (!stream.isHeadersSent()) {
      return --polls;
    }
    int window = windows.windowSize(stream);
    Http2Stream all = connection.connectionStream();
    long allowed = Http2CodecUtil.DEFAULT_WINDOW_SIZE + granted(all);
    long written = allowed - windows.windowSize(all);
    if (window > 0) {
      return written;
    }
    long own = windows.initialWindowSize() + granted(stream) - window;
    Blocked blocked = stream.getProperty(blockedKey);
    if (blocked == null || blocked.streamBytes != own) {
      blocked = new Blocked(own, written);
      stream.setProperty(blockedKey, blocked);
    }
    // On a slow link the client cannot read the stream before it has the bytes ahead of it.
    return own + Math.min(allowed - largestWindow, blocked.connectionBytes);
  }

  @Override
  public void abort(int id) {
    channel.eventLoop().execute(() -> abortNow(id));
  }

  /// Clients report a closed connection as UNAVAILABLE, which no reset can say safely. But the
  /// connection of a proxy carries other clients, so a stream that is stalled alone is reset. Its
  /// code leaves the outcome of a write unknown, and Go's watch resumes from it.
  private void abortNow(int id) {
    Http2Stream stream = connection.stream(id);
    ChannelHandlerContext ctx = channel.pipeline().context(codec.handler());
    if (stream == null || ctx == null) {
      return;
    }
    if (connection.numActiveStreams() == 1 || windows.windowSize(stream) > 0) {
      disconnectIfOpen(id);
    } else {
      codec.abort(ctx, stream, Http2Error.INTERNAL_ERROR, UNREAD);
      var _ = ctx.executor().schedule(() -> disconnectIfOpen(id), RESET_SECONDS, TimeUnit.SECONDS);
    }
  }

  private void disconnectIfOpen(int id) {
    if (connection.stream(id) != null) {
      ConnectionLimit.end(channel, ConnectionCounts.End.UNREAD);
    }
  }
}
