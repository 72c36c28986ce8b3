package dev.etcdj.server.transport.grpcnetty;

import dev.etcdj.proto.check.OwnedBy;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufHolder;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import org.jspecify.annotations.Nullable;

/// Makes the messages of one connection wait for flow control as [MessageFrames].
///
/// grpc-java writes a command that shows its bytes, but not its stream. Netty's encoder then gives
/// the flow controller an entry that names the stream, but hides the bytes. This class stands
/// before the codec and before the controller, and so sees both. grpc-java never ends a stream with
/// data, because the status follows.
@OwnedBy("event-loop")
final class MessageWrites extends ChannelOutboundHandlerAdapter
    implements Http2RemoteFlowController {
  private final Http2ConnectionEncoder encoder;
  private final Http2RemoteFlowController controller;
  private final Http2Connection.PropertyKey positionKey;

  /// The write that is on its way from the pipeline to the controller.
  private @Nullable Pending pending;

  private record Pending(ByteBuf data, boolean prefixed, ChannelPromise promise) {}

  /// Takes the place of the connection's flow controller.
  MessageWrites(Http2ConnectionEncoder encoder) {
    this.encoder = encoder;
    this.controller = encoder.flowController();
    this.positionKey = encoder.connection().newKey();
    encoder.connection().remote().flowController(this);
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object command, ChannelPromise promise) {
    if (command instanceof ByteBufHolder holder) {
      pending = new Pending(holder.content(), true, promise);
    }
    try {
      var _ = ctx.write(command, promise);
    } finally {
      pending = null;
    }
  }

  /// Writes for a stream that grpc-java does not serve. See [MessageFrames.Position].
  ChannelFuture write(
      ChannelHandlerContext ctx, Http2Stream stream, ByteBuf data, boolean prefixed) {
    ChannelPromise promise = ctx.newPromise();
    pending = new Pending(data, prefixed, promise);
    try {
      // The encoder checks the stream's state.
      return encoder.writeData(ctx, stream.id(), data, 0, false, promise);
    } finally {
      pending = null;
    }
  }

  @Override
  public void addFlowControlled(Http2Stream stream, FlowControlled payload) {
    Pending write = pending;
    pending = null;
    if (write == null || payload.size() == 0) {
      controller.addFlowControlled(stream, payload);
      return;
    }
    MessageFrames.Position position = stream.getProperty(positionKey);
    if (position == null) {
      position = new MessageFrames.Position(write.prefixed);
      stream.setProperty(positionKey, position);
    }
    controller.addFlowControlled(
        stream, new MessageFrames(encoder, stream, position, write.data, write.promise));
  }

  @Override
  public ChannelHandlerContext channelHandlerContext() {
    return controller.channelHandlerContext();
  }

  @Override
  public void channelHandlerContext(ChannelHandlerContext ctx) throws Http2Exception {
    controller.channelHandlerContext(ctx);
  }

  @Override
  public boolean hasFlowControlled(Http2Stream stream) {
    return controller.hasFlowControlled(stream);
  }

  @Override
  public void writePendingBytes() throws Http2Exception {
    controller.writePendingBytes();
  }

  @Override
  public void listener(Listener listener) {
    controller.listener(listener);
  }

  @Override
  public boolean isWritable(Http2Stream stream) {
    return controller.isWritable(stream);
  }

  @Override
  public void channelWritabilityChanged() throws Http2Exception {
    controller.channelWritabilityChanged();
  }

  @Override
  public void updateDependencyTree(int child, int parent, short weight, boolean exclusive) {
    controller.updateDependencyTree(child, parent, weight, exclusive);
  }

  @Override
  public void initialWindowSize(int bytes) throws Http2Exception {
    controller.initialWindowSize(bytes);
  }

  @Override
  public int initialWindowSize() {
    return controller.initialWindowSize();
  }

  @Override
  public int windowSize(Http2Stream stream) {
    return controller.windowSize(stream);
  }

  @Override
  public void incrementWindowSize(Http2Stream stream, int delta) throws Http2Exception {
    controller.incrementWindowSize(stream, delta);
  }
}
