package dev.etcdj.server.transport.peer;

import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Snapshot;
import dev.etcdj.raft.message.Message;
import dev.etcdj.server.fuzz.FuzzTarget;
import dev.etcdj.server.fuzz.Samples;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelHandler;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.CorruptedFrameException;
import java.util.ArrayList;
import java.util.List;

/// An input is read as one Raft message, and as each of the two streams. Its pieces are the reads
/// of a stream's socket.
public final class PeerTarget implements FuzzTarget {
  @Override
  public List<byte[]> seeds() {
    Bytes context = Bytes.wrap(new byte[] {1});
    var members = new ConfState(List.of(1L), List.of(2L), List.of(3L), List.of(4L), true);
    List<Message.Remote> appends =
        List.of(
            new Message.Append(1, 2, 3, 3, 4, List.of(Samples.entry(3, 5)), 4),
            new Message.Append(1, 2, 3, 3, 5, List.of(Samples.entry(3, 6), Samples.entry(3, 7)), 5),
            new Message.CommitIndex(1, 2, 3, 3, 7, 7));
    List<Message.Remote> others =
        List.of(
            new Message.Propose(1, 2, 3, List.of(Samples.entry(0, 0))),
            new Message.AppendResponse(1, 2, 3, 4, true, 5, 6),
            new Message.Vote(1, 2, 3, 4, 5, context),
            new Message.ReadIndex(1, 2, 3, context, 4),
            new Message.InstallSnapshot(1, 2, 3, new Snapshot(4, 5, members, context)));
    List<byte[]> seeds = new ArrayList<>();
    seeds.add(stream(new MsgAppEncoder(), appends));
    seeds.add(stream(new MessageEncoder(), others));
    for (Message.Remote message : others) {
      ByteBuf out = Unpooled.buffer();
      RaftCodec.write(message, out);
      seeds.add(ByteBufUtil.getBytes(out));
    }
    return seeds;
  }

  private static byte[] stream(StreamEncoder encoder, List<Message.Remote> messages) {
    ByteBuf out = Unpooled.buffer();
    encoder.heartbeat(out);
    messages.forEach(message -> encoder.write(message, out));
    return ByteBufUtil.getBytes(out);
  }

  @Override
  public void parse(byte[] input) {
    List<byte[]> reads = FuzzTarget.split(input);
    decode(() -> RaftCodec.read(Unpooled.wrappedBuffer(input), input.length));
    decode(() -> feed(new MessageDecoder(), reads));
    decode(() -> feed(new MsgAppDecoder(1, 2), reads));
  }

  private static void feed(ChannelHandler decoder, List<byte[]> reads) {
    EmbeddedChannel channel = new EmbeddedChannel(decoder);
    channel.config().setAllocator(new UnpooledByteBufAllocator(false));
    reads.forEach(read -> channel.writeInbound(Unpooled.wrappedBuffer(read)));
    channel.finishAndReleaseAll();
  }

  private static void decode(Runnable decoder) {
    try {
      decoder.run();
    } catch (CorruptedFrameException malformed) {
      // This is the error of all three decoders.
    }
  }
}
