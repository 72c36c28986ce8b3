package dev.etcdj.core.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import dev.etcdj.core.agent.Agent;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.consensus.peer.PeerTransport;
import dev.etcdj.core.login.Credentials;
import dev.etcdj.core.login.Passwords;
import dev.etcdj.core.login.SimpleTokens;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.core.pipeline.AdmitAll;
import dev.etcdj.core.pipeline.RequestObserver;
import dev.etcdj.core.pipeline.WatchSendTimer;
import dev.etcdj.core.service.auth.TokenAuthenticator;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.raft.RawNode;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.raft.log.MemoryLog;
import dev.etcdj.raft.message.Message;
import dev.etcdj.raft.trace.TraceSink;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalConfig;
import dev.etcdj.wal.WalWriter;
import dev.etcdj.wal.io.MemoryFileStore;
import dev.etcdj.wal.record.WalMetadata;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;

/// Three members that consist of `core` alone, with their WALs and stores in memory. The test's
/// thread runs all agents and all calls, and moves the clock.
final class NodeCluster implements AutoCloseable {
  private static final long HEARTBEAT_NANOS = 100_000_000L;
  private static final long CLUSTER_ID = 0xc1;
  private static final List<Long> IDS = List.of(1L, 2L, 3L);

  private final Map<Long, CoreNode> nodes = new LinkedHashMap<>();
  private final List<Agent> agents = new ArrayList<>();
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final Random random = new Random(1);
  private long nowNanos = 1;

  /// The member that receives no messages; 0 for none.
  long isolated;

  NodeCluster() {
    IDS.forEach(id -> nodes.put(id, newNode(id)));
    for (CoreNode node : nodes.values()) {
      node.storageAgents().forEach(driven -> agents.add(driven.agent()));
      node.loopAgents().forEach(driven -> agents.add(driven.agent()));
      node.start();
    }
  }

  private CoreNode newNode(long id) {
    PeerCalls noCalls = (_, _, _, _, answer) -> answer.done(0, new byte[0]);
    return new CoreNode(
        TestSettings.config(HEARTBEAT_NANOS, -1),
        TestSettings.limits(1 << 20),
        newStorage(id),
        new Wakeups(),
        new CoreNode.Dependencies(
            () -> nowNanos, random::nextInt, TraceSink.NONE, new Network(), noCalls),
        new Events(),
        new PeerHealth() {},
        new Events());
  }

  private NodeStorage newStorage(long id) {
    List<Entry> entries =
        RawNode.firstEntries(
            IDS.stream().map(NodeCluster::peer).toList(), new RaftpbConfChangeCodec());
    HardState state = new HardState(1, 0, entries.size());
    Wal wal =
        Wal.create(
            new MemoryFileStore(),
            Path.of("/member/wal"),
            new WalMetadata(id, CLUSTER_ID),
            new WalConfig(1 << 20, false),
            entries,
            state);
    MemoryLog memory = new MemoryLog();
    memory.append(entries);
    memory.setHardState(state);
    return new NodeStorage(
        id,
        CLUSTER_ID,
        new NodeStorage.Log(wal, memory, 0, 0, List.of(), true),
        new MemoryBackend(BackendOptions.of(() -> nowNanos, () -> {})),
        Path.of("memory"),
        (_, _) -> _ -> fail("no member is so far behind that it needs a snapshot"),
        _ -> {});
  }

  private static RawNode.Peer peer(long id) {
    Member member = new Member(id, "m" + id, List.of("http://m" + id + ":2380"), List.of(), false);
    return new RawNode.Peer(
        id, Bytes.wrap(MemberJson.encodeContext(new MemberJson.Context(member, false))));
  }

  /// Returns a client of member `id`, whose calls are all admitted.
  NodeClient connect(long id) {
    CoreNode node = nodes.get(id);
    StateMachine machine = node.machine();
    SimpleTokens tokens = new SimpleTokens(Long.MAX_VALUE, () -> nowNanos, random::nextBytes);
    NodeServices.Options options =
        new NodeServices.Options(
            new AdmitAll(),
            new Credentials(new Passwords(4, Runnable::run, random::nextBytes), tokens),
            new TokenAuthenticator(machine.state(), machine.applier(), machine.reads(), tokens),
            RequestObserver.NONE,
            WatchSendTimer.NONE);
    return new NodeClient(new NodeServices(node.serviceParts(), options), tasks);
  }

  CoreNode node(long id) {
    return nodes.get(id);
  }

  /// Makes member `id` the leader.
  void elect(long id) {
    runFor(1);
    nodes.get(id).raft().campaign();
    runFor(2);
    nodes.values().forEach(node -> assertEquals(id, node.raft().view().leader()));
  }

  /// Lets that many heartbeat intervals pass, and runs everything until no work is left.
  void runFor(int heartbeats) {
    runUntilIdle();
    for (int i = 0; i < heartbeats; i++) {
      nowNanos += HEARTBEAT_NANOS;
      runUntilIdle();
    }
  }

  private void runUntilIdle() {
    boolean worked = true;
    while (worked) {
      worked = !tasks.isEmpty();
      while (!tasks.isEmpty()) {
        tasks.remove().run();
      }
      for (Agent agent : agents) {
        worked |= agent.doWork();
      }
    }
  }

  @Override
  public void close() {
    nodes.values().forEach(CoreNode::close);
  }

  private final class Network implements PeerTransport {
    @Override
    public void send(List<Message> messages) {
      for (Message message : messages) {
        if (message.to() != isolated) {
          tasks.add(() -> assertEquals(1, nodes.get(message.to()).raft().step(List.of(message))));
        }
      }
    }

    @Override
    public void addPeer(long id, List<String> urls) {}

    @Override
    public void removePeer(long id) {}

    @Override
    public long activeSince(long id) {
      return 1;
    }
  }

  private static final class Events implements NodeListener, WalWriter.WalMetrics {
    @Override
    public void removed() {
      fail("a member was removed");
    }

    @Override
    public void failed(Throwable cause) {
      fail(cause);
    }

    @Override
    public void fsynced(long nanos) {}

    @Override
    public void wrote(long bytes, long nanos) {}
  }
}
