package dev.etcdj.server.transport.direct;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.server.transport.grpcnetty.GrpcCodec;
import dev.etcdj.server.transport.grpcnetty.KeptHeaders;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;

/// Takes the frames of the calls whose method is in [DirectMethods]. The frames of all other calls
/// pass through to grpc-java's server. The port has already checked the headers. Calls of both
/// kinds get only the [KeptHeaders].
@OwnedBy("event-loop")
public final class DirectCalls extends Http2FrameListenerDecorator {
  private final Http2Connection connection;
  private final DirectMethods methods;
  private final Attributes attributes;
  private final AnswerWriter answers;
  private final Http2Connection.PropertyKey callKey;

  private DirectCalls(
      ChannelHandlerContext context, GrpcCodec grpc, DirectMethods methods, Attributes attributes) {
    super(grpc.handler().decoder().frameListener());
    this.connection = grpc.handler().connection();
    this.methods = methods;
    this.attributes = attributes;
    this.answers = new AnswerWriter(context, grpc);
    this.callKey = connection.newKey();
  }

  /// Before the first frame of a connection.
  ///
  /// @param context of gRPC's HTTP/2 codec
  /// @param attributes of the connection, for its calls
  public static void install(
      ChannelHandlerContext context, GrpcCodec grpc, DirectMethods methods, Attributes attributes) {
    Http2ConnectionHandler codec = grpc.handler();
    DirectCalls calls = new DirectCalls(context, grpc, methods, attributes);
    codec.decoder().frameListener(calls);
    grpc.onAbort(calls::aborted);
    codec
        .connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                calls.closed(stream);
              }
            });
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
      boolean ends)
      throws Http2Exception {
    ServerMethodDefinition<?, ?> method = methods.at(headers.path());
    if (method == null) {
      Http2Headers kept = KeptHeaders.forLibrary(headers);
      listener.onHeadersRead(ctx, id, kept, dependency, weight, exclusive, padding, ends);
      return;
    }
    Http2Stream stream = connection.stream(id);
    Metadata metadata = KeptHeaders.metadata(headers);
    ServerStreamTracer tracer = methods.tracer(method.getMethodDescriptor(), metadata);
    DirectCall<?, ?> call =
        DirectMethods.isUnary(method)
            ? new DirectUnaryCall<>(method, stream, attributes, tracer, answers, methods)
            : new DirectStreamCall<>(method, stream, attributes, tracer, answers, methods);
    stream.setProperty(callKey, call);
    call.start(metadata);
    if (ends) {
      call.received(Unpooled.EMPTY_BUFFER, 0, true);
    }
  }

  @Override
  public int onDataRead(ChannelHandlerContext ctx, int id, ByteBuf data, int padding, boolean ends)
      throws Http2Exception {
    DirectCall<?, ?> call = connection.stream(id).getProperty(callKey);
    if (call == null) {
      return listener.onDataRead(ctx, id, data, padding, ends);
    }
    call.received(data, padding, ends);
    return 0;
  }

  private void aborted(Http2Stream stream, Status why) {
    DirectCall<?, ?> call = stream.getProperty(callKey);
    if (call != null) {
      call.aborted(why);
    }
  }

  @Override
  public void onSettingsRead(ChannelHandlerContext ctx, Http2Settings settings)
      throws Http2Exception {
    answers.involveCodec();
    listener.onSettingsRead(ctx, settings);
  }

  private void closed(Http2Stream stream) {
    DirectCall<?, ?> call = stream.getProperty(callKey);
    if (call != null) {
      call.streamClosed();
    }
  }
}
