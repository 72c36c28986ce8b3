package dev.etcdj.server.cluster.raftnode;

import dev.etcdj.raft.RaftConfig;
import dev.etcdj.raft.RawNode;
import dev.etcdj.raft.ReadState;
import dev.etcdj.raft.confchange.ConfChangeCodec;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.MemoryLog;
import dev.etcdj.raft.message.Message;
import dev.etcdj.server.cluster.peer.PeerTransport;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;

/// Plays a change of leader among three raft loops in memory that have nothing to do with any
/// member.
///
/// The JVM links code when it first runs, and makes a class for each switch over types, which no
/// start cache keeps. A follower would otherwise do that while the cluster's writes wait for it to
/// lead (bench case `failover`).
public final class HandoverRehearsal {
  private static final List<Long> VOTERS = List.of(1L, 2L, 3L);
  private static final int ROOM = 64;

  /// Writes that are "durable" and messages that "arrive", in their order.
  private final Queue<Runnable> pending = new ArrayDeque<>();

  private final List<RaftLoop> loops;

  private HandoverRehearsal(ConfChangeCodec codec) {
    loops = VOTERS.stream().map(id -> loop(id, codec)).toList();
  }

  /// Takes some tens of milliseconds on the calling thread.
  ///
  /// @return what the first leader sees at the end
  public static RaftView play(ConfChangeCodec codec) {
    return new HandoverRehearsal(codec).play();
  }

  private RaftView play() {
    RaftLoop first = loops.getFirst();
    first.campaign();
    settle();
    var _ = first.transferLeadership();
    loops.forEach(loop -> loop.propose(Bytes.wrap(new byte[1]), () -> {}));
    settle();
    // An answer to the former leader that comes late.
    first.step(new Message.VoteResponse(2, 1, 1, false));
    settle();
    return first.view();
  }

  private void settle() {
    for (Runnable next = () -> {}; next != null; next = pending.poll()) {
      next.run();
      for (RaftLoop loop : loops) {
        while (loop.doWork()) {}
      }
    }
  }

  private RaftLoop loop(long id, ConfChangeCodec codec) {
    MemoryLog log = new MemoryLog();
    log.setConfState(ConfState.ofVoters(VOTERS));
    Surroundings world = new Surroundings();
    return new RaftLoop(
        new RawNode(
            RaftConfig.builder(id, log, codec, _ -> 0)
                .unansweredCommits(true)
                // Unlike `TraceSink.NONE`, this has the lines formatted.
                .trace((_, _, _) -> {})
                .build()),
        new ReadyPump(id, log, append -> pending.add(append.done()), () -> {}, _ -> true, world),
        new LogCompactor(
            log,
            CompletableFuture::new,
            _ -> {},
            new LogCompactor.Limits(ROOM, Long.MAX_VALUE, ROOM, ROOM, Integer.MAX_VALUE),
            0),
        world,
        new RaftLoop.Ticks(() -> 0, 1, 1),
        () -> {},
        () -> {},
        new RaftLoop.Capacity(ROOM, ROOM));
  }

  private final class Surroundings implements PeerTransport, RaftEvents {
    @Override
    public void send(List<Message> messages) {
      for (Message message : messages) {
        pending.add(() -> loops.get(VOTERS.indexOf(message.to())).step(message));
      }
    }

    @Override
    public long activeSince(long id) {
      return id;
    }

    @Override
    public void addPeer(long id, List<String> urls) {}

    @Override
    public void removePeer(long id) {}

    @Override
    public void changed(RaftView before, RaftView now) {}

    @Override
    public void readStates(List<ReadState> states) {}
  }
}
