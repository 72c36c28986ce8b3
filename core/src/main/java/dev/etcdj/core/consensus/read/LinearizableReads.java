package dev.etcdj.core.consensus.read;

import dev.etcdj.core.consensus.propose.RequestIds;
import dev.etcdj.core.consensus.propose.Timers;
import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.Membership;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.raft.ReadState;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.message.ReadConfirmation;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Delays reads until serving them from the local store is linearizable (RAFT-130..135). A
/// ReadIndex round obtains a commit index that a quorum has confirmed, and the reads then wait
/// until that index is applied. One round is in flight at a time. All reads that arrived before it
/// started share it.
///
/// In a single-member cluster, a read wakes no thread. Otherwise it wakes the Raft loop (once per
/// round), and the caller's thread when the response arrives.
///
/// Thread-safe. No other lock is taken while this object's lock is held, and callbacks run outside
/// it.
public final class LinearizableReads {
  /// @param retryNanos how long a round waits for a response before it sends a new request
  ///     (RAFT-132)
  /// @param timeoutNanos how long a round may take before it fails (RAFT-134)
  /// @param maxWaiting the maximum number of waiting reads; more fail with "too many requests"
  public record Limits(long retryNanos, long timeoutNanos, int maxWaiting) {}

  private static final long CHECK_INTERVAL_NANOS = 100_000_000L;

  private final Limits limits;
  private final RaftHandle raft;
  private final Membership membership;
  private final RequestIds ids;
  private final AppliedWaits appliedWaits;
  private final LongSupplier appliedTerm;
  private final LongSupplier nanoClock;
  private final LongAdder failed = new LongAdder();
  private final LongAdder slow = new LongAdder();
  private final Map<ReadConfirmation, LongAdder> confirmed = new EnumMap<>(ReadConfirmation.class);

  // These fields are guarded by `this`.
  private List<ReadCallback> waiting = new ArrayList<>();
  private @Nullable Round round;
  private int outstanding;
  private boolean stopped;

  /// One ReadIndex round. It may send several requests, each with a new ID.
  private static final class Round {
    final List<ReadCallback> reads;
    final long startNanos;
    // The number of leader changes when the first request in `requestIds` was sent.
    long leaderChanges;
    // Only responses to these IDs are accepted. Each ID is 8 bytes, big-endian.
    final Set<Bytes> requestIds = new HashSet<>();
    long lastRequestNanos;

    Round(List<ReadCallback> reads, long startNanos, long leaderChanges) {
      this.reads = reads;
      this.startNanos = startNanos;
      this.leaderChanges = leaderChanges;
    }
  }

  public LinearizableReads(
      Limits limits,
      RaftHandle raft,
      Membership membership,
      RequestIds ids,
      AppliedWaits appliedWaits,
      LongSupplier appliedTerm,
      LongSupplier nanoClock) {
    this.limits = limits;
    this.raft = raft;
    this.membership = membership;
    this.ids = ids;
    this.appliedWaits = appliedWaits;
    this.appliedTerm = appliedTerm;
    this.nanoClock = nanoClock;
    for (ReadConfirmation method : ReadConfirmation.values()) {
      confirmed.put(method, new LongAdder());
    }
  }

  /// Schedules the periodic task that retries rounds and times them out.
  public void start(Timers timers) {
    timers.every(CHECK_INTERVAL_NANOS, this::check);
  }

  /// Like [#await], but returns a future, for background tasks. The future fails with an
  /// [EtcdException].
  public CompletableFuture<Void> ready() {
    CompletableFuture<Void> result = new CompletableFuture<>();
    await(
        new ReadCallback() {
          @Override
          public void ready() {
            result.complete(null);
          }

          @Override
          public void failed(EtcdException cause) {
            result.completeExceptionally(cause);
          }
        });
    return result;
  }

  /// Calls `read` once, immediately or later. There is no cancellation: a caller that gives up
  /// ignores the callback. Thread-safe.
  public void await(ReadCallback read) {
    if (isOnlyVoter()) {
      counter(ReadConfirmation.SINGLE_VOTER).increment();
      read.ready();
      return;
    }
    Bytes requestId = null;
    EtcdException refusal = null;
    synchronized (this) {
      if (stopped) {
        refusal = RpcError.STOPPED.exception();
      } else if (outstanding >= limits.maxWaiting()) {
        refusal = RefusalReason.READ_QUEUE.exception();
      } else {
        outstanding++;
        waiting.add(read);
        requestId = round == null ? beginRound() : null;
      }
    }
    if (refusal != null) {
      read.failed(refusal);
    } else if (requestId != null) {
      // A full inbox has the same effect as a lost message: the round retries.
      var _ = raft.readIndex(requestId);
    }
  }

  /// Returns whether a read can skip ReadIndex, because no other member can have committed
  /// anything. This member must be the only member and the leader, and must have applied an entry
  /// of its term. It has then applied every write that earlier leaders acknowledged, and it applies
  /// its own writes before it acknowledges them.
  ///
  /// The view is read before the applied term, because a new view is published before this member
  /// acts as the leader of a later term.
  private boolean isOnlyVoter() {
    RaftView view = raft.view();
    if (!view.isLeader() || appliedTerm.getAsLong() != view.term()) {
      return false;
    }
    List<Member> members = membership.members();
    return members.size() == 1 && members.getFirst().id() == view.self();
  }

  private Bytes beginRound() {
    Round started = new Round(waiting, nanoClock.getAsLong(), raft.view().leaderChanges());
    waiting = new ArrayList<>();
    round = started;
    return newRequest(started);
  }

  private Bytes newRequest(Round current) {
    Bytes id = bytes(ids.next());
    current.requestIds.add(id);
    current.lastRequestNanos = nanoClock.getAsLong();
    return id;
  }

  /// Handles a ReadIndex response. Runs on the Raft loop, after the loop has published the view of
  /// the same iteration.
  public void onReadState(ReadState state) {
    leaderChanged();
    Round answered;
    Bytes requestId;
    synchronized (this) {
      answered = round;
      if (answered == null || !answered.requestIds.contains(state.context())) {
        return;
      }
      requestId = endRound();
    }
    if (requestId != null) {
      var _ = raft.readIndex(requestId);
    }
    counter(state.confirmation()).add(answered.reads.size());
    List<ReadCallback> quorumOnly = removeQuorumOnlyReads(answered.reads);
    if (!quorumOnly.isEmpty()) {
      release(quorumOnly);
    }
    appliedWaits.await(state.index(), () -> release(answered.reads));
  }

  private static List<ReadCallback> removeQuorumOnlyReads(List<ReadCallback> reads) {
    List<ReadCallback> removed = new ArrayList<>();
    reads.removeIf(read -> !read.readsStore() && removed.add(read));
    return removed;
  }

  private void release(List<ReadCallback> reads) {
    releaseCapacity(reads);
    reads.forEach(ReadCallback::ready);
  }

  private synchronized void releaseCapacity(List<ReadCallback> reads) {
    outstanding -= reads.size();
  }

  /// Ends the current round, and starts the next one if reads are waiting.
  ///
  /// @return the request ID of the next round, or null if none was started
  private @Nullable Bytes endRound() {
    round = null;
    return waiting.isEmpty() ? null : beginRound();
  }

  /// Sends the current round's request again after a leader change (RAFT-133), and ignores
  /// responses to its earlier requests. The reads do not fail: a waiting read has changed nothing,
  /// and its client would only have to retry. Runs on the Raft loop, after the loop has published
  /// the view.
  public void leaderChanged() {
    long changes = raft.view().leaderChanges();
    Bytes requestId;
    synchronized (this) {
      Round current = round;
      if (current == null || current.leaderChanges == changes) {
        return;
      }
      current.leaderChanges = changes;
      current.requestIds.clear();
      requestId = newRequest(current);
    }
    var _ = raft.readIndex(requestId);
  }

  /// Sends the current round's request again when a leader has committed its first entry
  /// (RAFT-132). Raft may have delayed the request until then, or the previous leader may have lost
  /// it. Runs on the apply loop.
  public void termBegan() {
    Bytes requestId;
    synchronized (this) {
      requestId = round == null ? null : newRequest(round);
    }
    if (requestId != null) {
      var _ = raft.readIndex(requestId);
    }
  }

  /// Fails the current round if it has timed out, and retries a request whose response is overdue.
  void check() {
    long now = nanoClock.getAsLong();
    failRoundIf(current -> now - current.startNanos >= limits.timeoutNanos(), RpcError.TIMEOUT);
    Bytes requestId = null;
    synchronized (this) {
      if (round != null && now - round.lastRequestNanos >= limits.retryNanos()) {
        slow.increment();
        requestId = newRequest(round);
      }
    }
    if (requestId != null) {
      var _ = raft.readIndex(requestId);
    }
  }

  private void failRoundIf(java.util.function.Predicate<Round> condition, RpcError cause) {
    Round ended;
    Bytes requestId;
    synchronized (this) {
      ended = round;
      if (ended == null || !condition.test(ended)) {
        return;
      }
      requestId = endRound();
    }
    if (requestId != null) {
      var _ = raft.readIndex(requestId);
    }
    fail(ended, cause);
  }

  private void fail(Round ended, RpcError cause) {
    failed.increment();
    releaseCapacity(ended.reads);
    EtcdException error = cause.exception();
    ended.reads.forEach(read -> read.failed(error));
  }

  /// Fails all reads that wait for a read index, and all later reads.
  public void stop() {
    List<ReadCallback> all;
    synchronized (this) {
      stopped = true;
      all = waiting;
      if (round != null) {
        all.addAll(round.reads);
        round = null;
      }
      waiting = new ArrayList<>();
    }
    EtcdException error = RpcError.STOPPED.exception();
    all.forEach(read -> read.failed(error));
  }

  /// Returns the number of reads that were confirmed by `method`, for metrics.
  public long confirmedTotal(ReadConfirmation method) {
    return counter(method).sum();
  }

  private LongAdder counter(ReadConfirmation method) {
    return Objects.requireNonNull(confirmed.get(method));
  }

  /// Returns the number of failed rounds, for metrics.
  public long failedTotal() {
    return failed.sum();
  }

  /// Returns the number of requests that were sent again because the response was late, for
  /// metrics.
  public long slowTotal() {
    return slow.sum();
  }

  private static Bytes bytes(long id) {
    byte[] bytes = new byte[8];
    for (int i = 0; i < 8; i++) {
      bytes[i] = (byte) (id >>> (56 - 8 * i));
    }
    return Bytes.wrap(bytes);
  }
}
