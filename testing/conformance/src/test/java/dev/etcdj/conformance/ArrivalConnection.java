package dev.etcdj.conformance;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2SettingsFrame;
import io.netty.handler.codec.http2.Http2StreamChannel;
import io.netty.handler.codec.http2.Http2StreamChannelBootstrap;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.Promise;
import java.nio.channels.ClosedChannelException;
import org.jspecify.annotations.Nullable;

/// One HTTP/2 connection that carries all calls with an [Arrival] to a server, gRPC and JSON. It is
/// never opened again, so a server that closes it fails every later call. On [Target#loop].
final class ArrivalConnection implements AutoCloseable {
  private final Promise<Channel> connected = Target.loop().newPromise();
  private final Channel socket;
  private final boolean encrypted;

  /// @param tls null for a plain connection
  ArrivalConnection(Bootstrap bootstrap, @Nullable SslContext tls) {
    encrypted = tls != null;
    ChannelFuture connecting =
        bootstrap
            .handler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    if (tls != null) {
                      channel.pipeline().addLast(tls.newHandler(channel.alloc()));
                    }
                    channel
                        .pipeline()
                        .addLast(
                            Http2FrameCodecBuilder.forClient().build(),
                            new Http2MultiplexHandler(new ChannelInboundHandlerAdapter()),
                            new FirstSettings());
                  }
                })
            .connect();
    socket = connecting.channel();
    socket.closeFuture().addListener(_ -> connected.tryFailure(new ClosedChannelException()));
  }

  private final class FirstSettings extends SimpleChannelInboundHandler<Http2SettingsFrame> {
    @Override
    protected void channelRead0(ChannelHandlerContext ctx, Http2SettingsFrame settings) {
      connected.trySuccess(ctx.channel());
    }
  }

  boolean isEncrypted() {
    return encrypted;
  }

  /// Opens a stream whose frames go to `handler`.
  Promise<Http2StreamChannel> open(ChannelHandler handler) {
    Promise<Http2StreamChannel> stream = Target.loop().newPromise();
    connected.addListener(
        _ -> new Http2StreamChannelBootstrap(socket).handler(handler).open(stream));
    return stream;
  }

  /// Returns a gRPC channel whose calls arrive as `seed` says.
  io.grpc.Channel channel(long seed) {
    return new io.grpc.Channel() {
      @Override
      public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
        return new ArrivalCall<>(ArrivalConnection.this, method, seed);
      }

      @Override
      public String authority() {
        return "member";
      }
    };
  }

  @Override
  public void close() {
    socket.close();
  }
}
