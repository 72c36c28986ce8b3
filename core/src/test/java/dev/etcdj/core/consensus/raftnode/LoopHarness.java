package dev.etcdj.core.consensus.raftnode;

import dev.etcdj.core.consensus.peer.PeerTransport;
import dev.etcdj.core.statemachine.apply.ApplyTask;
import dev.etcdj.core.statemachine.apply.EntryTimes;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.raft.RaftConfig;
import dev.etcdj.raft.RawNode;
import dev.etcdj.raft.ReadState;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.LogReader;
import dev.etcdj.raft.log.MemoryLog;
import dev.etcdj.raft.message.Message;
import dev.etcdj.wal.FaultyFileStore;
import dev.etcdj.wal.Retention;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalAppend;
import dev.etcdj.wal.WalConfig;
import dev.etcdj.wal.record.WalMetadata;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// The raft loop of node 1 with its seams in the test's hands: the log writer keeps what it was
/// given until the test says it is durable, the network keeps what was sent, the clock stands.
final class LoopHarness {
  static final long TICK = 100;

  long storeBytes;
  final FaultyFileStore files = new FaultyFileStore();
  final Wal wal =
      Wal.create(files, Path.of("/wal"), new WalMetadata(1, 1), new WalConfig(16_384, false, 2));
  final WalLog walLog;
  final RawNode node;
  final List<Retention> retentions = new ArrayList<>();

  /// Whether reads of the WAL wait.
  boolean readsStall;

  final MemoryLog log = new MemoryLog();
  final Deque<WalAppend> unsynced = new ArrayDeque<>();
  final Deque<ApplyTask> toApply = new ArrayDeque<>();
  final List<Message> sent = new ArrayList<>();
  final List<ReadState> reads = new ArrayList<>();
  final List<CompletableFuture<Checkpoint>> checkpoints = new ArrayList<>();
  final List<Long> released = new ArrayList<>();
  final List<Long> successors = new ArrayList<>();
  final List<TransferReason> handOvers = new ArrayList<>();
  CompletableFuture<Void> sentToSuccessor = CompletableFuture.completedFuture(null);
  final RaftLoop loop;
  long nanos;
  int wakes;
  int invocations;
  int logCapacity = Integer.MAX_VALUE;
  int applyCapacity = Integer.MAX_VALUE;

  /// Since when each other member is connected.
  final Map<Long, Long> connected = new HashMap<>();

  /// The member that cannot serve, or 0.
  long unfit;

  LoopHarness(Long... voters) {
    this(1_000_000, List.of(voters));
  }

  LoopHarness(long snapshotCount, List<Long> voters) {
    this(snapshotCount, 1 << 30, voters);
  }

  /// @param memoryBytes see [LogCompactor.Limits]
  LoopHarness(long snapshotCount, long memoryBytes, List<Long> voters) {
    this(snapshotCount, memoryBytes, voters, 10);
  }

  LoopHarness(long snapshotCount, long memoryBytes, List<Long> voters, long catchupEntries) {
    log.setConfState(ConfState.ofVoters(voters));
    walLog = new WalLog(log, wal.reader(), 0, 0, memoryBytes / 4);
    node = new RawNode(config(walLog));
    PeerTransport network = new Network();
    ReadyPump pump =
        new ReadyPump(
            1,
            walLog,
            append -> unsynced.size() < logCapacity && unsynced.add(append),
            () -> {},
            task -> toApply.size() < applyCapacity && toApply.add(task),
            network);
    LogCompactor compactor =
        new LogCompactor(
            node,
            walLog,
            new LogCompactor.Storage(
                this::checkpoint, () -> storeBytes, released::add, retentions::add),
            new LogCompactor.Limits(
                snapshotCount, Long.MAX_VALUE, catchupEntries, 100, memoryBytes),
            List.of());
    loop =
        new RaftLoop(
            node,
            pump,
            compactor,
            new Events(),
            new RaftLoop.Ticks(() -> nanos, TICK, 10),
            () -> wakes++,
            () -> invocations++,
            new RaftLoop.Capacity(64, 100_000));
  }

  private CompletableFuture<Checkpoint> checkpoint() {
    checkpoints.add(new CompletableFuture<>());
    return checkpoints.getLast();
  }

  private RaftConfig config(LogReader log) {
    return RaftConfig.builder(1, log, new RaftpbConfChangeCodec(), _ -> 0)
        .maxInflight(512, 1 << 30)
        .lease(new RaftConfig.Lease(() -> nanos, 3 * TICK, 0))
        .build();
  }

  /// Runs the loop until it has nothing to do.
  void settle() {
    while (loop.doWork() || (!readsStall && wal.reader().doWork())) {
      // Each turn is bounded.
    }
  }

  void tick(int times) {
    for (int i = 0; i < times; i++) {
      nanos += TICK;
      settle();
    }
  }

  /// The log writer has made everything durable.
  void sync() {
    while (!unsynced.isEmpty()) {
      WalAppend append = unsynced.removeFirst();
      wal.append(append.snapshot(), append.entries(), append.hardState());
      wal.sync();
      append.done().run();
      settle();
    }
  }

  /// The apply loop has applied everything.
  List<Entry> apply() {
    List<Entry> applied = new ArrayList<>();
    while (!toApply.isEmpty()) {
      switch (toApply.removeFirst()) {
        case ApplyTask.Entries(List<Entry> entries, EntryTimes _, Runnable done) -> {
          applied.addAll(entries);
          entries.stream().filter(entry -> entry.type() != EntryType.NORMAL).forEach(this::change);
          done.run();
        }
        case ApplyTask.Install install -> install.done().run();
      }
      settle();
    }
    return applied;
  }

  private void change(Entry entry) {
    loop.applyConfChange(new RaftpbConfChangeCodec().decode(entry));
    settle();
  }

  void lead() {
    tick(20);
    for (int i = 0; i < 4 && !loop.view().isLeader(); i++) {
      sync();
      tick(5);
    }
    sync();
    apply();
  }

  boolean propose(String text) {
    boolean taken =
        loop.propose(Bytes.wrap(text.getBytes(java.nio.charset.StandardCharsets.UTF_8)), () -> {});
    settle();
    return taken;
  }

  private final class Events implements RaftEvents {
    @Override
    public void changed(RaftView before, RaftView now) {}

    @Override
    public boolean canServe(long id) {
      return id != unfit;
    }

    @Override
    public CompletableFuture<Void> steppedDownFor(long successor) {
      successors.add(successor);
      return sentToSuccessor;
    }

    @Override
    public void leadershipTransferred(RaftView now, TransferReason reason) {
      handOvers.add(reason);
    }

    @Override
    public void readStates(List<ReadState> states) {
      reads.addAll(states);
    }
  }

  private final class Network implements PeerTransport {
    @Override
    public void send(List<Message> messages) {
      sent.addAll(messages);
    }

    @Override
    public void addPeer(long id, List<String> urls) {}

    @Override
    public void removePeer(long id) {}

    @Override
    public long activeSince(long id) {
      return connected.getOrDefault(id, 0L);
    }
  }
}
