package dev.etcdj.server.transport.grpcnetty;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.DefaultHttp2Connection;
import io.netty.handler.codec.http2.DefaultHttp2ConnectionEncoder;
import io.netty.handler.codec.http2.DefaultHttp2FrameWriter;
import io.netty.handler.codec.http2.DefaultHttp2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.UniformStreamByteDistributor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// A message begins a DATA frame, and is split only by the frame size or the client's window, as by
/// grpc-go. Method: Netty's encoder and flow controller on an embedded channel.
class MessageFramesTest {
  private static final int FRAME_BYTES = 16_384;

  private final EmbeddedChannel channel = new EmbeddedChannel(new ChannelOutboundHandlerAdapter());
  private final ChannelHandlerContext context = channel.pipeline().firstContext();
  private final Http2Connection connection = newConnection();
  private final Http2ConnectionEncoder encoder =
      new DefaultHttp2ConnectionEncoder(connection, new DefaultHttp2FrameWriter());
  private final MessageWrites writes = new MessageWrites(encoder);

  /// By stream: the lengths of its frames, and their content.
  private final Map<Integer, List<Integer>> frames = new HashMap<>();

  private final Map<Integer, ByteBuf> received = new HashMap<>();
  private Http2Stream stream;

  /// With the distributor that grpc-java chooses.
  private static Http2Connection newConnection() {
    Http2Connection made = new DefaultHttp2Connection(true);
    var distributor = new UniformStreamByteDistributor(made);
    distributor.minAllocationChunk(FRAME_BYTES);
    made.remote().flowController(new DefaultHttp2RemoteFlowController(made, distributor));
    return made;
  }

  @BeforeEach
  void open() throws Http2Exception {
    writes.channelHandlerContext(context);
    stream = connection.remote().createStream(1, false);
  }

  @Test
  void messagesThatWaitTogetherGetAFrameEach() throws Http2Exception {
    write(stream, messages(10, 5, 20, 30));
    write(stream, messages(40));
    write(stream, messages(FRAME_BYTES + 1, 50));
    flush();
    assertEquals(List.of(10, 5, 20, 30, 40, FRAME_BYTES, 1, 50), frames.get(1));
  }

  @Test
  void aMessageOfTwoWritesIsOneFrame() throws Http2Exception {
    ByteBuf message = messages(100);
    ChannelFuture prefix = write(stream, message.readRetainedSlice(5));
    ChannelFuture rest = write(stream, message);
    flush();
    assertEquals(List.of(100), frames.get(1));
    assertTrue(prefix.isSuccess() && rest.isSuccess());
    assertEquals(0, message.refCnt());
  }

  @Test
  void theWindowSplitsAMessageWhoseRestSharesNoFrame() throws Http2Exception {
    writes.initialWindowSize(32);
    ChannelFuture written = write(stream, messages(10, 10, 10, 10, 10));
    flush();
    assertEquals(List.of(10, 10, 10, 2), frames.get(1));
    assertFalse(written.isDone());

    writes.incrementWindowSize(stream, 100);
    flush();
    assertEquals(List.of(10, 10, 10, 2, 8, 10), frames.get(1));
    assertTrue(written.isSuccess());
    assertEquals(82, writes.windowSize(stream));
  }

  @Test
  void partsOfAnHttpResponseGetAFrameEach() throws Http2Exception {
    writes.write(context, stream, Unpooled.buffer().writeZero(3), false);
    writes.write(context, stream, Unpooled.buffer().writeZero(70), false);
    flush();
    assertEquals(List.of(3, 70), frames.get(1));
  }

  @Test
  void aClosedStreamFailsAndReleasesWhatWaits() {
    ByteBuf data = messages(10, 10);
    ChannelFuture written = write(stream, data);
    stream.close();
    assertTrue(written.isDone() && !written.isSuccess());
    assertEquals(0, data.refCnt());
  }

  @Test
  void aFailedWriteClosesTheConnection() throws Http2Exception {
    channel
        .pipeline()
        .addFirst(
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void write(ChannelHandlerContext ctx, Object bytes, ChannelPromise promise) {
                ((ByteBuf) bytes).release();
                promise.setFailure(new OutOfMemoryError("no buffers"));
              }
            });
    write(stream, messages(10, 10));
    flush();
    assertFalse(channel.isOpen());
  }

  /// The streams' shares of a flush end anywhere in a message.
  @Test
  void streamsThatShareAConnectionKeepTheirMessagesWhole() throws Http2Exception {
    Random random = new Random(1);
    writes.initialWindowSize(1 << 30);
    writes.incrementWindowSize(connection.connectionStream(), 1 << 30);
    Map<Integer, List<Integer>> expected = new HashMap<>();
    Map<Integer, ByteBuf> sent = new HashMap<>();
    for (int id = 3; id < 13; id += 2) {
      Http2Stream each = connection.remote().createStream(id, false);
      for (int write = 0; write < 30; write++) {
        int[] lengths =
            random.ints(1 + random.nextInt(8), 5, 1 << 3 + random.nextInt(14)).toArray();
        ByteBuf data = messages(lengths);
        sent.computeIfAbsent(id, _ -> Unpooled.buffer()).writeBytes(data.duplicate());
        write(each, data);
        for (int length : lengths) {
          for (int left = length; left > 0; left -= FRAME_BYTES) {
            expected.computeIfAbsent(id, _ -> new ArrayList<>()).add(Math.min(left, FRAME_BYTES));
          }
        }
      }
    }
    for (int round = 0; round < 1_000; round++) {
      flush();
    }
    assertEquals(expected, frames);
    assertEquals(sent, received);
  }

  @Test
  void streamsTogetherSendExactlyTheConnectionsWindow() throws Http2Exception {
    Random random = new Random(1);
    writes.initialWindowSize(1 << 30);
    for (int id = 3; id < 9; id += 2) {
      write(
          connection.remote().createStream(id, false),
          messages(random.ints(400, 5, 40_000).toArray()));
    }
    int granted = 65_535;
    for (int round = 0; round < 100; round++) {
      for (int flushes = 0; flushes < 10; flushes++) {
        flush();
      }
      assertEquals(granted, received.values().stream().mapToInt(ByteBuf::readableBytes).sum());
      int more = 1 + random.nextInt(150_000);
      writes.incrementWindowSize(connection.connectionStream(), more);
      granted += more;
    }
  }

  /// @param lengths with the prefix
  private static ByteBuf messages(int... lengths) {
    ByteBuf data = Unpooled.buffer();
    for (int length : lengths) {
      byte[] content = new byte[length - 5];
      new Random(length).nextBytes(content);
      data.writeByte(0).writeInt(content.length).writeBytes(content);
    }
    return data;
  }

  private ChannelFuture write(Http2Stream to, ByteBuf data) {
    return writes.write(context, to, data, true);
  }

  private void flush() throws Http2Exception {
    writes.writePendingBytes();
    channel.flush();
    ByteBuf wire = Unpooled.buffer();
    for (ByteBuf each = channel.readOutbound(); each != null; each = channel.readOutbound()) {
      wire.writeBytes(each);
      each.release();
    }
    while (wire.isReadable()) {
      int length = wire.readUnsignedMedium();
      assertEquals(0, wire.readShort(), "a DATA frame without flags");
      int id = wire.readInt();
      frames.computeIfAbsent(id, _ -> new ArrayList<>()).add(length);
      received.computeIfAbsent(id, _ -> Unpooled.buffer()).writeBytes(wire, length);
    }
  }
}
