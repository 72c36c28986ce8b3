package dev.etcdj.server.transport.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.message.Message;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: a stream that fails to send a message closes, and sends nothing after the gap.
class OutgoingStreamTest {
  private final List<String> ends = new ArrayList<>();
  private final OutgoingStream stream =
      new OutgoingStream(
          StreamKind.MSGAPP,
          PeerMetrics.NONE.peer(2),
          () -> 0,
          Long.MAX_VALUE,
          (_, why) -> ends.add(why));
  private final EmbeddedChannel channel = new EmbeddedChannel(stream);

  private void assertClosesWithoutOutput() {
    Bytes data = Bytes.wrap(new byte[OutgoingStream.GROUP_BYTES]);
    for (long index = 1; index <= 2; index++) {
      var entries = List.of(new Entry(1, index, EntryType.NORMAL, data));
      assertTrue(stream.offer(new Message.Append(1, 2, 1, 1, index - 1, entries, 0)));
    }
    stream.flush();
    channel.runPendingTasks();
    assertFalse(channel.isOpen());
    assertFalse(stream.isOpen());
    assertEquals(1, ends.size());
    assertNull(channel.readOutbound());
  }

  @Test
  void closesWhenNoBufferCanBeAllocated() {
    channel
        .config()
        .setAllocator(
            new AbstractByteBufAllocator() {
              @Override
              protected ByteBuf newHeapBuffer(int initial, int most) {
                throw new OutOfMemoryError("no buffer");
              }

              @Override
              protected ByteBuf newDirectBuffer(int initial, int most) {
                return newHeapBuffer(initial, most);
              }

              @Override
              public boolean isDirectBufferPooled() {
                return false;
              }
            });
    assertClosesWithoutOutput();
  }

  @Test
  void closesWhenOneWriteFails() {
    channel
        .pipeline()
        .addFirst(
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
                ctx.pipeline().remove(this);
                ReferenceCountUtil.release(message);
                promise.setFailure(new OutOfMemoryError("no buffer"));
              }
            });
    assertClosesWithoutOutput();
  }
}
