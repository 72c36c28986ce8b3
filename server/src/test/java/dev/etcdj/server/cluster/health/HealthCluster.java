package dev.etcdj.server.cluster.health;

import static dev.etcdj.core.statemachine.apply.Machine.SECOND;

import com.google.common.reflect.Reflection;
import dev.etcdj.core.consensus.peer.MemberCalls;
import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.core.membership.FixedMembership;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.apply.ScriptedRaft;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.wal.WalWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/// Three voters and a learner that exchange their states in virtual time. Each has a real state
/// machine over a scripted raft, and disks that the test controls.
public final class HealthCluster {
  public static final long CLUSTER = 7;
  private static final List<Member> MEMBERS =
      IntStream.rangeClosed(1, 4)
          .mapToObj(id -> new Member(id, "m" + id, List.of(String.valueOf(id)), List.of(), id == 4))
          .toList();

  /// What responds on a member's peer port.
  public enum Program {
    CURRENT,
    ETCD,
    SILENT,
    DOWN
  }

  public final List<Node> nodes = new ArrayList<>();
  public int calls;
  private long nanos;

  /// @param priorities of the four members
  public HealthCluster(int... priorities) {
    for (int id = 1; id <= 4; id++) {
      nodes.add(new Node(id, priorities.length == 0 ? 50 : priorities[id - 1]));
    }
  }

  /// The faults of a state machine whose WAL reports no syncs.
  public static LocalFaults faultsOf(Machine machine) {
    return faultsOf(machine, syncs());
  }

  private static LocalFaults faultsOf(Machine machine, SlowSyncs syncs) {
    return new LocalFaults(
        machine.space,
        machine.raft,
        syncs,
        machine.applier::appliedIndex,
        machine.loop::isInstalling,
        SECOND,
        machine.nanos::get);
  }

  private static SlowSyncs syncs() {
    return new SlowSyncs(
        SECOND / 4, Reflection.newProxy(WalWriter.WalMetrics.class, (_, _, _) -> null), 0);
  }

  public final class Node {
    public final int id;
    public final MemoryBackend backend =
        new MemoryBackend(BackendOptions.of(() -> nanos, () -> {}).withCadence(100, 1));
    public final ScriptedRaft raft = new ScriptedRaft();
    public final Machine machine =
        new Machine(withCommitProgress(), raft, (_, _) -> {}, -1, () -> {}, () -> {}).bootstrap();
    public final SlowSyncs syncs = syncs();
    public final MemberHealth health;
    public final List<Boolean> announced = new ArrayList<>();
    public Program program = Program.CURRENT;
    public long connectedNanos = machine.nanos.get() - 1;
    public boolean stalled;
    public boolean corrupt;
    public long rowsWritten;
    private final Map<String, PeerCalls.Handler> routes = new HashMap<>();

    Node(int id, int priority) {
      this.id = id;
      PeerCalls peers =
          (urls, path, body, _, answer) ->
              node(Long.parseLong(urls.getFirst())).serve(path, body, answer);
      health =
          new MemberHealth(
              faultsOf(machine, syncs),
              new MemberHealth.Self(priority, true, () -> corrupt),
              raft,
              new MemberCalls(new FixedMembership(id, CLUSTER, MEMBERS, Set.of()), peers),
              other -> node(other).program == Program.DOWN ? 0 : node(other).connectedNanos,
              machine.nanos::get);
      health.onShedding(announced::add);
      health.addPeerRoutes(routes::put);
      health.start(machine.timers);
      long committed = raft.view().committed();
      raft.matches = new HashMap<>();
      MEMBERS.forEach(member -> raft.matches.put(member.id(), committed));
    }

    /// A commit in memory takes no time, so the test says how far it has come.
    private Backend withCommitProgress() {
      return Reflection.newProxy(
          Backend.class,
          (_, method, arguments) ->
              method.getName().equals("commitProgress")
                  ? rowsWritten
                  : method.invoke(backend, arguments));
    }

    public void serve(String path, byte[] body, PeerCalls.ResponseCallback answer) {
      calls++;
      if (program == Program.SILENT || program == Program.DOWN) {
        answer.done(0, new byte[0]);
      } else if (program == Program.ETCD) {
        answer.done(404, new byte[0]);
      } else {
        routes.get(path).serve(body, answer);
      }
    }

    public void fillMemtables() {
      while (backend.hasRoom()) {
        WriteBatch batch = backend.begin();
        batch.put(Bucket.META, new byte[1], new byte[1]);
        batch.publish();
      }
    }
  }

  public Node node(long id) {
    return nodes.get((int) id - 1);
  }

  /// Lets time pass without a check in between.
  public void step(long byNanos) {
    nanos += byNanos;
    for (Node node : nodes) {
      node.raft.syncStallNanos = node.stalled ? node.raft.syncStallNanos + byNanos : 0;
      node.machine.nanos.addAndGet(byNanos);
    }
    // Member 1 leads in the tests, and sees the others as of their latest check.
    nodes.reversed().stream()
        .filter(node -> node.program != Program.DOWN && node.program != Program.SILENT)
        .filter(node -> node.program != Program.ETCD)
        .forEach(node -> node.machine.advance(0));
  }

  public void pass(double seconds) {
    for (long passed = 0; passed < seconds * SECOND; passed += MemberHealth.PERIOD_NANOS) {
      step(MemberHealth.PERIOD_NANOS);
    }
  }
}
