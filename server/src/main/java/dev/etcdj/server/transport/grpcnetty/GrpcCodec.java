package dev.etcdj.server.transport.grpcnetty;

import dev.etcdj.proto.check.OwnedBy;
import io.grpc.Attributes;
import io.grpc.ServerCredentials;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;
import java.io.IOException;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// grpc-java's HTTP/2 codec for one connection, before and after it joins the Netty pipeline.
@OwnedBy("event-loop")
public final class GrpcCodec {
  /// Held here because java.util.logging forgets a logger, and its filter, that nobody refers to.
  private static final java.util.logging.Logger CODEC_LOG =
      java.util.logging.Logger.getLogger("io.grpc.netty.NettyServerHandler");

  /// The text with which grpc-java ends the calls of a connection that was closed.
  private static final String CONNECTION_CLOSED = "connection terminated for unknown reason";

  static {
    CODEC_LOG.setFilter(line -> !isExpected(line.getThrown()));
  }

  private final GrpcHttp2ConnectionHandler handler;
  private BiConsumer<Http2Stream, Status> onAbort = (_, _) -> {};
  private @Nullable MessageWrites messages;

  private GrpcCodec(GrpcHttp2ConnectionHandler handler) {
    this.handler = handler;
  }

  /// Credentials for a `NettyServerBuilder` that put `firstHandler` at the head of each new
  /// connection. That handler calls [#start] if the connection turns out to be gRPC.
  public static ServerCredentials credentials(Function<GrpcCodec, ChannelHandler> firstHandler) {
    return InternalNettyServerCredentials.create(
        new InternalProtocolNegotiator.ProtocolNegotiator() {
          @Override
          public AsciiString scheme() {
            return AsciiString.of("http");
          }

          @Override
          public ChannelHandler newHandler(GrpcHttp2ConnectionHandler handler) {
            return firstHandler.apply(new GrpcCodec(handler));
          }

          @Override
          public void close() {}
        });
  }

  /// Netty's view of the codec.
  public Http2ConnectionHandler handler() {
    return handler;
  }

  /// Adds the codec to the pipeline, directly behind `previous`.
  ///
  /// @param attributes what the calls of the connection see
  /// @return the codec's context
  public ChannelHandlerContext start(ChannelHandlerContext previous, Attributes attributes) {
    previous
        .pipeline()
        .addAfter(
            previous.name(), null, InternalProtocolNegotiators.grpcNegotiationHandler(handler));
    previous.fireUserEventTriggered(
        InternalProtocolNegotiationEvent.withAttributes(
            InternalProtocolNegotiationEvent.getDefault(), attributes));
    handler.encoder().lifecycleManager(new MalformedHeaders(this));
    ChannelHandlerContext context = previous.pipeline().context(handler);
    messages = new MessageWrites(handler.encoder());
    previous.pipeline().addAfter(context.name(), null, messages);
    return context;
  }

  /// Writes gRPC messages with their prefixes, for a stream that grpc-java does not serve. Each
  /// message begins a DATA frame, as it does on grpc-java's streams.
  ///
  /// @return done when the bytes have reached the socket
  public ChannelFuture writeMessages(ChannelHandlerContext ctx, Http2Stream stream, ByteBuf data) {
    return Objects.requireNonNull(messages).write(ctx, stream, data, true);
  }

  /// As [#writeMessages], for a part of an HTTP response. It shares no frame with another part.
  public ChannelFuture writePart(ChannelHandlerContext ctx, Http2Stream stream, ByteBuf data) {
    return Objects.requireNonNull(messages).write(ctx, stream, data, false);
  }

  /// Tells `listener` of each [#abort], for the calls that grpc-java does not know.
  public void onAbort(BiConsumer<Http2Stream, Status> listener) {
    onAbort = listener;
  }

  /// Cancels the call on `stream` and resets the stream.
  ///
  /// @param code for the client
  /// @param status for the call's tracers
  public void abort(ChannelHandlerContext ctx, Http2Stream stream, Http2Error code, Status status) {
    onAbort.accept(stream, status);
    handler.onError(
        ctx, false, Http2Exception.streamError(stream.id(), code, new Aborted(status), "aborted"));
    handler.flush(ctx);
  }

  /// Responds to a request for which no call begins. grpc-java ignores its further frames. The
  /// codec flushes the response at the end of the current read.
  public void refuse(ChannelHandlerContext ctx, int streamId, int httpStatus, Status status) {
    Http2Headers response =
        RawMetadata.trailers(status)
            .status(Integer.toString(httpStatus))
            .set("content-type", "application/grpc");
    var _ = handler.encoder().writeHeaders(ctx, streamId, response, 0, true, ctx.newPromise());
  }

  /// Whether grpc-java gave a call this status because its connection was lost.
  public static boolean isConnectionLoss(Status status) {
    return status.getCause() instanceof IOException
        || CONNECTION_CLOSED.equals(status.getDescription());
  }

  /// grpc-java warns, with a stack trace, of each stream that is aborted here, and of each whose
  /// client cancels it while a response waits to be sent. It also warns of each malformed request,
  /// with which a client could fill the log.
  private static boolean isExpected(@Nullable Throwable thrown) {
    return thrown instanceof Http2Exception.StreamException error
        && (error.getCause() instanceof Aborted
            || error.error() == Http2Error.STREAM_CLOSED
            || error.error() == Http2Error.PROTOCOL_ERROR);
  }

  /// grpc-java takes the status of a failed stream from the cause of the error.
  private static final class Aborted extends StatusException {
    private static final long serialVersionUID = 1L;

    Aborted(Status status) {
      super(status);
    }
  }
}
