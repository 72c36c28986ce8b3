package dev.etcdj.server.observability.usage;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.etcdjpb.RevisionSpan;
import dev.etcdj.proto.etcdjpb.RevisionTimesResponse;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Records when this member had which revision, for `etcdutl-j undo --time`: the store has no
/// times. It records nothing while the member may be behind the cluster.
public final class RevisionSampler {
  public static final long PERIOD_NANOS = MILLISECONDS.toNanos(100);

  /// About four hours of constant writes, in 0.6 MiB. Then the oldest span is dropped.
  private static final int MAX_SPANS = 16_000;

  private static final long RESOLUTION_NANOS = SECONDS.toNanos(1);

  private record Span(long revision, long startNanos, long endNanos) {}

  private final Supplier<RaftView> raft;
  private final LongSupplier appliedIndex;
  private final LongSupplier revision;
  private final Supplier<Future<?>> readIndex;
  private final LongSupplier nanoClock;

  @GuardedBy("this")
  private final Deque<Span> spans = new ArrayDeque<>();

  /// The read that began after the last pause or change of leader.
  @OwnedBy("timers")
  private @Nullable Future<?> catchUp;

  @OwnedBy("timers")
  private long leaderChanges;

  @OwnedBy("timers")
  private long sampledNanos;

  /// A commit index that the member has yet to apply, and since when it knows that index.
  @OwnedBy("timers")
  private long committed;

  @OwnedBy("timers")
  private long committedNanos;

  /// @param readIndex completes when the member has applied all that the cluster has committed
  public RevisionSampler(
      Supplier<RaftView> raft,
      LongSupplier appliedIndex,
      LongSupplier revision,
      Supplier<Future<?>> readIndex,
      LongSupplier nanoClock) {
    this.raft = raft;
    this.appliedIndex = appliedIndex;
    this.revision = revision;
    this.readIndex = readIndex;
    this.nanoClock = nanoClock;
  }

  /// One thread calls it every [#PERIOD_NANOS]. It does not block.
  public void sample() {
    RaftView view = raft.get();
    long now = nanoClock.getAsLong();
    if (!view.hasLeader()
        || view.leaderChanges() != leaderChanges
        || now - sampledNanos > RESOLUTION_NANOS
        || (catchUp != null && catchUp.state() == Future.State.FAILED)) {
      catchUp = null;
    }
    leaderChanges = view.leaderChanges();
    sampledNanos = now;
    boolean isApplyLate = now - committedNanos > RESOLUTION_NANOS;
    if (appliedIndex.getAsLong() >= committed) {
      committed = view.committed();
      committedNanos = now;
      isApplyLate &= appliedIndex.getAsLong() < committed;
    }
    if (catchUp == null && view.hasLeader()) {
      catchUp = readIndex.get();
    }
    if (catchUp != null && catchUp.state() == Future.State.SUCCESS && !isApplyLate) {
      // The clock is read last, so that no revision gets a time from before its write.
      add(revision.getAsLong(), nanoClock.getAsLong());
    }
  }

  private synchronized void add(long current, long nanos) {
    Span last = spans.pollLast();
    if (last != null && last.revision == current) {
      spans.add(new Span(current, last.startNanos, nanos));
      return;
    }
    // A span is dropped if its neighbours are close enough without it.
    if (last != null && (spans.isEmpty() || nanos - spans.getLast().endNanos > RESOLUTION_NANOS)) {
      spans.add(last);
    }
    spans.add(new Span(current, nanos, nanos));
    if (spans.size() > MAX_SPANS) {
      spans.removeFirst();
    }
  }

  /// Returns the response without its header. Any thread.
  public RevisionTimesResponse report() {
    List<Span> copy;
    synchronized (this) {
      copy = List.copyOf(spans);
    }
    long now = nanoClock.getAsLong();
    RevisionTimesResponse.Builder response = RevisionTimesResponse.newBuilder();
    for (Span span : copy) {
      response.addSpans(
          RevisionSpan.newBuilder()
              .setRevision(span.revision)
              .setStartAgeMillis(NANOSECONDS.toMillis(now - span.startNanos))
              .setEndAgeMillis(NANOSECONDS.toMillis(now - span.endNanos)));
    }
    return response.build();
  }
}
