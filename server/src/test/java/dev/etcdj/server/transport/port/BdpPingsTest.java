package dev.etcdj.server.transport.port;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Guarantee: every ping is acknowledged once, only grpc-go's BDP pings wait, and all other bytes
/// keep their order. Method: Netty's codec on a channel with a manual clock.
final class BdpPingsTest {
  private static final String SETTINGS = "000000040000000000";
  private static final String PING = "00000806000000000002041010090e0707";
  private static final String ACK = "00000806010000000002041010090e0707";
  private static final String KEEPALIVE = "0000080600000000000000000000000000";
  private static final String KEEPALIVE_ACK = "0000080601000000000000000000000000";
  private static final String LARGE = "ab".repeat(BdpPings.MAX_BYTES);

  private final Http2ConnectionHandler codec =
      new Http2ConnectionHandlerBuilder().frameListener(new Http2FrameAdapter()).build();
  private final EmbeddedChannel channel = new EmbeddedChannel(new BdpPings(codec), codec);

  BdpPingsTest() {
    channel.freezeTime();
    channel.writeInbound(Http2CodecUtil.connectionPrefaceBuf(), bytes(SETTINGS));
    channel.releaseOutbound();
  }

  @AfterEach
  void close() {
    channel.finishAndReleaseAll();
  }

  private static ByteBuf bytes(String hex) {
    return Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(hex));
  }

  private String sentAfter(long millis) {
    channel.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
    channel.runPendingTasks();
    StringBuilder all = new StringBuilder();
    for (ByteBuf next = channel.readOutbound(); next != null; next = channel.readOutbound()) {
      all.append(ByteBufUtil.hexDump(next));
      next.release();
    }
    return all.toString();
  }

  @Test
  void smallResponsesAndKeepalivesPassTheAcknowledgement() {
    channel.writeInbound(bytes(PING + KEEPALIVE));
    channel.writeOutbound(bytes("ab"));
    assertEquals(KEEPALIVE_ACK + "ab", sentAfter(0));
    assertEquals("", sentAfter(BdpPings.MAX_DELAY_MILLIS - 1));
    assertEquals(ACK, sentAfter(1));
  }

  @Test
  void aLargeResponseEndsTheWaitBehindItsLastPiece() {
    channel.writeInbound(bytes(PING));
    channel.writeOutbound(bytes(LARGE), bytes("cd"));
    assertEquals(LARGE + "cd" + ACK, sentAfter(0));
    assertEquals("", sentAfter(BdpPings.MAX_DELAY_MILLIS));
  }

  @Test
  void onlyTheFirstPingAfterALargeResponseIsAcknowledgedAtOnce() {
    channel.writeOutbound(bytes(LARGE));
    channel.writeInbound(bytes(PING));
    assertEquals(LARGE + ACK, sentAfter(0));
    channel.writeInbound(bytes(PING));
    assertEquals("", sentAfter(0));
  }

  @Test
  void oneAcknowledgementWaitsAtMost() {
    channel.writeInbound(bytes(PING.repeat(3)));
    assertEquals(ACK + ACK, sentAfter(0));
    assertEquals(ACK, sentAfter(BdpPings.MAX_DELAY_MILLIS));
  }

  @Test
  void aValueThatLooksLikeAnAcknowledgementKeepsItsPlace() {
    channel.writeOutbound(bytes(ACK), bytes("ab"), bytes(ACK));
    assertEquals(ACK + "ab" + ACK, sentAfter(0));
    var _ = channel.write(bytes(ACK));
    channel.writeInbound(bytes(KEEPALIVE));
    assertEquals(ACK + KEEPALIVE_ACK, sentAfter(0));
  }

  @Test
  void aRemovedHandlerKeepsNeitherItsTimerNorItsBuffer() {
    channel.writeInbound(bytes(PING));
    assertNotEquals(-1, channel.runScheduledPendingTasks());
    channel.pipeline().remove(BdpPings.class);
    assertEquals(-1, channel.runScheduledPendingTasks());
    assertEquals(ACK, sentAfter(0));
  }
}
