package dev.etcdj.simulation.overload;

import com.google.protobuf.ByteString;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.Backlog;
import dev.etcdj.server.admission.memory.MemoryBudget;
import dev.etcdj.server.admission.memory.MemoryPool;
import dev.etcdj.server.admission.memory.ProcessMemory;
import dev.etcdj.server.member.assembly.Limits;
import dev.etcdj.simulation.world.Timeline;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.LongConsumer;

/// A member with one CPU, which its threads share equally while they have work. The threads are
/// apply and two event loops, which serve the requests and the watchers of all flows.
final class ModelMember {
  static final long MILLI = 1_000_000;
  static final long SECOND = 1_000 * MILLI;

  /// How long a loop serves one connection or watch stream before the next.
  static final long SLICE_NANOS = MILLI;

  private static final long NETWORK_NANOS = MILLI;
  private static final long FSYNC_NANOS = 2 * MILLI;
  private static final long APPLY_NANOS = 80_000;
  private static final long APPLY_NANOS_PER_BYTE = 15;

  final Admission admission;
  final List<Watchers> watchers = new ArrayList<>();

  /// Work on the loops takes this many times as long, as it does before the JIT has compiled it.
  int loopSlowdown = 1;

  private final List<Worker> loops = List.of(new Worker(), new Worker());
  private final Worker apply = new Worker();
  private final Timeline time;
  private final List<ModelMember> cluster;
  private final long id;
  private int connections;
  private long revision;
  private boolean running;
  private long virtualNanos;

  /// The CPU time that was used so far.
  long busyNanos;

  private record Job(long nanos, Runnable then) {}

  /// A thread, with its jobs in order.
  final class Worker {
    private final Queue<Job> jobs = new ArrayDeque<>();
    private long usedNanos;

    void run(long nanos, Runnable then) {
      usedNanos = Math.max(usedNanos, virtualNanos);
      jobs.add(new Job(nanos, then));
      runNext();
    }
  }

  /// Adds a member to `cluster`, with the limits that the product has at this size of the heap.
  ModelMember(Timeline time, List<ModelMember> cluster, long heapBytes) {
    this.time = time;
    this.cluster = cluster;
    this.id = cluster.size() + 1;
    this.admission =
        new Admission(
            Limits.within(new MemoryBudget(new ProcessMemory(heapBytes, heapBytes))).admission(),
            false,
            new Admission.Load(() -> APPLY_NANOS, () -> revision, this::report),
            new Admission.Clock(time::now, time::after));
    // The model's calls take nothing from the pool. A full pool keeps the queues short.
    admission.pool().add(MemoryPool.Use.CALLS, admission.pool().capacityBytes());
    cluster.add(this);
    sweep();
  }

  /// The loop of a new connection.
  Worker nextLoop() {
    return loops.get(connections++ % loops.size());
  }

  private void sweep() {
    admission.sweep();
    time.after(Admission.SWEEP_NANOS, this::sweep);
  }

  private void report(List<Backlog> backlogs) {
    for (ModelMember other : cluster) {
      if (other != this) {
        time.after(NETWORK_NANOS, () -> other.admission.window().report(id, backlogs));
      }
    }
  }

  private void runNext() {
    Worker next = apply;
    for (Worker loop : loops) {
      if (!loop.jobs.isEmpty() && (next.jobs.isEmpty() || loop.usedNanos < next.usedNanos)) {
        next = loop;
      }
    }
    Job job = running ? null : next.jobs.poll();
    if (job == null) {
      return;
    }
    running = true;
    virtualNanos = next.usedNanos;
    next.usedNanos += job.nanos();
    time.after(
        job.nanos(),
        () -> {
          busyNanos += job.nanos();
          job.then().run();
          running = false;
          runNext();
        });
  }

  /// Commits a write, which every member then applies.
  ///
  /// @param applied gets its revision when this member has applied it
  void propose(ByteString key, int bytes, LongConsumer applied) {
    long commitNanos = FSYNC_NANOS + (cluster.size() > 1 ? 3 * NETWORK_NANOS : 0);
    time.after(
        commitNanos,
        () -> cluster.forEach(each -> each.apply(key, bytes, each == this ? applied : _ -> {})));
  }

  private void apply(ByteString key, int bytes, LongConsumer applied) {
    apply.run(
        APPLY_NANOS + bytes * APPLY_NANOS_PER_BYTE,
        () -> {
          revision++;
          watchers.forEach(each -> each.committed(revision, key, bytes));
          applied.accept(revision);
        });
  }
}
