package dev.etcdj.server.transport.port;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.admission.RequestMemory;
import dev.etcdj.server.transport.call.HeldInput;
import dev.etcdj.server.transport.call.LoopScheduler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.util.concurrent.MockTicker;
import io.netty.util.concurrent.Ticker;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: however many frames a read brings, the codec gets them all, in order, and no more in
/// a turn than a few milliseconds' worth.
///
/// Method: a codec's place is taken by a handler for which each byte costs a tenth of a
/// microsecond.
class FrameBatchesTest {
  private static final long BYTE_NANOS = 100;

  private final MockTicker clock = Ticker.newMockTicker();
  private final ByteArrayOutputStream handedOn = new ByteArrayOutputStream();
  private int completeReads;
  private final Http2ConnectionHandler codec =
      new Http2ConnectionHandlerBuilder()
          .server(true)
          .frameListener(new Http2FrameAdapter())
          .build();
  private final EmbeddedChannel channel = EmbeddedChannel.builder().ticker(clock).build();

  @BeforeEach
  void addHandlers() {
    var slices = LoopScheduler.of(channel.eventLoop()).newConnection();
    HeldInput heads = new HeldInput(new RequestMemory(1 << 20), channel, 0, channel::close);
    channel
        .pipeline()
        .addLast(new FrameBatches(codec, slices, clock::nanoTime, heads), new Costly());
  }

  private final class Costly extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      ByteBuf bytes = (ByteBuf) message;
      clock.advance(BYTE_NANOS * bytes.readableBytes(), TimeUnit.NANOSECONDS);
      while (bytes.isReadable()) {
        handedOn.write(bytes.readByte());
      }
      bytes.release();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
      completeReads++;
    }
  }

  /// The preface and then frames with requests in them, of all lengths.
  private static byte[] traffic(Random random, int frames) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    for (int i = 0; i < frames; i++) {
      byte[] payload = new byte[random.nextInt(100) == 0 ? 10_000 : 5 + random.nextInt(20)];
      random.nextBytes(payload);
      out.write(0);
      out.write(payload.length >> 8);
      out.write(payload.length);
      out.write(Http2FrameTypes.DATA);
      out.writeBytes(new byte[] {0, 0, 0, 0, 1});
      out.writeBytes(payload);
    }
    return out.toByteArray();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 7, 100, 5_000, 1_000_000})
  void everythingArrivesInOrder(int largestRead) {
    Random random = new Random(largestRead);
    byte[] sent = traffic(random, 2_000);
    for (int from = 0; from < sent.length; ) {
      int to = Math.min(sent.length, from + 1 + random.nextInt(largestRead));
      channel.writeInbound(Unpooled.copiedBuffer(sent, from, to - from));
      from = to;
    }
    while (!channel.config().isAutoRead()) {
      clock.advance(1, TimeUnit.NANOSECONDS);
      channel.runScheduledPendingTasks();
    }
    assertArrayEquals(sent, handedOn.toByteArray());
    assertTrue(channel.isOpen());
    channel.close();
  }

  @Test
  void oneReadTakesManyTurns() {
    byte[] sent = traffic(new Random(1), 20_000);
    FairTurns turns = new FairTurns();
    channel.writeInbound(Unpooled.wrappedBuffer(sent));
    turns.end();
    while (!channel.config().isAutoRead()) {
      clock.advance(1, TimeUnit.NANOSECONDS);
      channel.runScheduledPendingTasks();
      turns.end();
    }
    assertEquals(sent.length, handedOn.size());
    assertTrue(turns.count > 20, turns.count + " turns");
    assertTrue(completeReads >= turns.count, "answers waited for a later turn");
    channel.close();
  }

  @Test
  void aFewLongFramesEndATurn() {
    channel.writeInbound(Unpooled.wrappedBuffer(traffic(new Random(1), 0)));
    int length = FrameBatches.BATCH_BYTES / 2;
    for (int i = 0; i < 20; i++) {
      ByteBuf frame = Unpooled.buffer().writeMedium(length).writeByte(Http2FrameTypes.DATA);
      channel.pipeline().fireChannelRead(frame.writeByte(0).writeInt(1).writeZero(length));
    }
    assertEquals(4, handedOn.size() / length, "one batch starts the clock, and one exceeds it");
    channel.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {1_000, 10_000})
  void aTurnReadsAsManyPodsAsSmallRequests(int length) {
    channel.writeInbound(Unpooled.wrappedBuffer(traffic(new Random(1), 0)));
    for (int i = 0; i < 100; i++) {
      int stream = 2 * i + 1;
      ByteBuf request = Unpooled.buffer();
      request.writeMedium(1).writeByte(Http2FrameTypes.HEADERS).writeByte(0).writeInt(stream);
      request.writeZero(1);
      request.writeMedium(length).writeByte(Http2FrameTypes.DATA).writeByte(0).writeInt(stream);
      channel.pipeline().fireChannelRead(request.writeZero(length));
    }
    assertEquals(32, handedOn.size() / length);
    channel.close();
  }

  @Test
  void whoDoesNotReadIsNotRead() {
    channel.writeInbound(Unpooled.wrappedBuffer(traffic(new Random(1), 10)));
    assertTrue(channel.config().isAutoRead());
    // Written, and not taken by the client.
    var _ = channel.write(Unpooled.wrappedBuffer(new byte[2 * FrameBatches.UNREAD_BYTES]));
    channel.pipeline().fireChannelReadComplete();
    assertFalse(channel.config().isAutoRead());
    channel.flushOutbound();
    assertTrue(channel.config().isAutoRead());
    channel.releaseOutbound();
    channel.close();
  }

  /// Looks at how long each turn was.
  private final class FairTurns {
    private int count;
    private long began = clock.nanoTime();

    void end() {
      long took = clock.nanoTime() - began;
      assertTrue(took < TimeUnit.MILLISECONDS.toNanos(5), "a turn took " + took + " ns");
      count++;
      began = clock.nanoTime();
    }
  }
}
