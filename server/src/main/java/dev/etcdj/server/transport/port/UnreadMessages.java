package dev.etcdj.server.transport.port;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.server.transport.call.ChannelTasks;
import dev.etcdj.server.transport.call.HeldInput;
import dev.etcdj.server.transport.call.RequestBudget;
import dev.etcdj.server.transport.grpcnetty.GrpcCodec;
import io.grpc.Status;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Stream;

/// Counts the whole messages that a stream has received and that its handler has not asked for. A
/// client may send a window of them, even to a call that will never read another.
@OwnedBy("event-loop")
final class UnreadMessages {
  /// Fewer bytes are not worth an instance, however small their frames are.
  static final int MIN_BYTES = 128;

  /// grpc-java keeps objects of about this size for each frame.
  private static final int FRAME_BYTES = 96;

  private static final int MIN_MESSAGE_BYTES = 5;

  private final HeldInput memory;
  private int frames;

  UnreadMessages(
      ChannelHandlerContext ctx, GrpcCodec codec, Http2Stream stream, RequestBudget budget) {
    Runnable reset =
        () -> {
          if (stream.state() != Http2Stream.State.CLOSED && !stream.isResetSent()) {
            codec.abort(ctx, stream, Http2Error.ENHANCE_YOUR_CALM, Status.RESOURCE_EXHAUSTED);
          }
        };
    // Not within the frame that is being read, which gRPC still expects.
    this.memory =
        new HeldInput(
            budget,
            ctx.channel(),
            RequestBudget.LIGHT_BYTES,
            () -> ChannelTasks.execute(ctx.channel(), reset));
  }

  /// A frame has arrived, after which `unreadBytes` wait.
  void received(int unreadBytes) {
    frames++;
    update(unreadBytes);
  }

  /// The handler has read some, or the stream is closed.
  void update(int unreadBytes) {
    frames = Math.min(frames, unreadBytes / MIN_MESSAGE_BYTES);
    memory.hold(unreadBytes + (long) frames * FRAME_BYTES);
  }
}
