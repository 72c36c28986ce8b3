package dev.etcdj.server.transport.port;

import dev.etcdj.server.transport.call.BackgroundSlice;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import java.util.concurrent.TimeUnit;

/// Bounds what one connection writes in a turn of its event loop. HTTP/2 writes for as long as the
/// socket takes it, and a client that reads a long answer quickly would keep the loop for its whole
/// window (bench case `lists`).
///
/// At the bound the channel counts as full until the loop has looked at its other sockets. During a
/// [BackgroundSlice] writing goes on, because a pause would forfeit the rest of the slice. One per
/// connection, on its event loop.
final class FairWrites {
  static final int TURN_BYTES = 1 << 20;

  /// Our place among the reasons for which Netty calls a channel full.
  private static final int REASON = 1;

  private long turnBytes;

  /// Lets the bytes of a turn reach the socket in one write. HTTP/2 flushes at the channel's high
  /// water mark, and at Netty's 64 KiB each flush costs a system call and wakes the client.
  ///
  /// These bytes would otherwise wait in the flow controller, so they take no further memory. The
  /// low water mark is Netty's, because [FairReads#UNREAD_BYTES] counts from it.
  static void configure(Channel channel) {
    channel.config().setWriteBufferHighWaterMark(TURN_BYTES);
  }

  /// Counts what is written to `channel`.
  void wrote(Channel channel, int bytes) {
    turnBytes += bytes;
    ChannelOutboundBuffer buffer = channel.unsafe().outboundBuffer();
    if (turnBytes < TURN_BYTES || buffer == null) {
      return;
    }
    turnBytes = 0;
    if (BackgroundSlice.current().isRunning()) {
      return;
    }
    buffer.setUserDefinedWritability(REASON, false);
    // A plain task would still run in this turn.
    var _ =
        channel
            .eventLoop()
            .schedule(() -> buffer.setUserDefinedWritability(REASON, true), 0, TimeUnit.SECONDS);
  }
}
