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

/// Delays reads until serving them from the local store is linearizable (RAFT-130..135).
///
/// Reads are batched into rounds. A round uses Raft's ReadIndex to obtain the read index: a commit
/// index that the leader has confirmed. The reads of the round then wait until this member has
/// applied that index. Only one round at a time waits for its read index; reads that arrive
/// meanwhile form the next round. The leader of a single-member cluster needs no round.
///
/// The timeout and [#stop] end only the wait for the read index. The wait for the applied index
/// ends only when the apply loop reaches that index.
///
/// Thread-safe. No other lock is taken while this object's lock is held, and callbacks run without
/// the lock.
public final class LinearizableReads {
  /// @param retryNanos how long a round (a batch of reads) waits for a ReadIndex response before it
  ///     sends a new request (RAFT-132)
  /// @param timeoutNanos how long a round waits for its read index in total before its reads fail
  ///     (RAFT-134)
  /// @param maxWaiting the maximum number of waiting reads; further reads fail with "too many
  ///     requests"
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

  /// A batch of reads that share one read index. To obtain that index, the round may send several
  /// ReadIndex requests, each with a new ID.
  private static final class Round {
    final List<ReadCallback> reads;
    final long startNanos;
    // The value of `RaftView.leaderChanges()` when the first request in `requestIds` was sent.
    long leaderChanges;
    // The IDs of the ReadIndex requests whose responses this round accepts. Each ID is 8 bytes,
    // big-endian.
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

  /// Schedules the periodic task that retries unanswered ReadIndex requests and times out their
  /// reads.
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

  /// Calls `read.ready()` when a read from the local store is linearizable, or `read.failed()` if
  /// that cannot be confirmed. The call may happen immediately or later. The wait cannot be
  /// cancelled: it keeps `read` and its place until it ends, so a call waits through
  /// `Call.readWhileOpen`. Thread-safe.
  public void await(ReadCallback read) {
    if (isSingleMemberLeader()) {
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
      // If the Raft loop's queue is full, the request is lost, and check() sends it again later.
      var _ = raft.readIndex(requestId);
    }
  }

  /// Returns whether a read can skip ReadIndex. That requires that this member is the leader, is
  /// the only member (a learner also counts as a member), and has applied an entry of its current
  /// term. The store then contains every acknowledged write: the writes of earlier terms precede
  /// that entry, and this member applies its own writes before it acknowledges them.
  ///
  /// `raft.view()` must be read before `appliedTerm`. The Raft loop publishes a new [RaftView]
  /// before this member acts as the leader of a later term.
  private boolean isSingleMemberLeader() {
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

  /// Handles a ReadIndex response: the reads of the current round stop waiting for the leader, and
  /// start waiting for the read index to be applied. Ignores a response that does not belong to the
  /// current round. Runs on the Raft loop, after the loop has updated `raft.view()`.
  public void onReadState(ReadState state) {
    // A response to a request from before a leader change must be ignored. Checking for a change
    // here ensures that, even if this class has not been notified of the change yet. If the leader
    // is the same, the call does nothing.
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
    // Only the apply loop ends this wait; neither the timeout nor stop() does. Until then, the
    // reads count against `maxWaiting`.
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

  /// Ends the current ReadIndex round. If more reads have arrived in the meantime, starts the next
  /// round for them.
  ///
  /// @return the ID of the ReadIndex request that the caller must send for the next round, or null
  ///     if no round was started
  private @Nullable Bytes endRound() {
    round = null;
    return waiting.isEmpty() ? null : beginRound();
  }

  /// Sends a new ReadIndex request if the leader has changed since the pending requests were sent
  /// (RAFT-133). Responses to those earlier requests are then ignored. Does nothing if no request
  /// is pending or the leader is the same. Runs on the Raft loop, after the loop has updated
  /// `raft.view()`.
  ///
  /// The waiting reads do not fail. A read changes nothing, so retrying here is safe and saves the
  /// client a retry.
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

  /// If reads are waiting for a read index, sends a new ReadIndex request (RAFT-132). Runs on the
  /// apply loop, after the first entry of a new leader has been applied. The earlier request may
  /// have been lost with the previous leader, or delayed by Raft until that entry was committed.
  public void termBegan() {
    Bytes requestId;
    synchronized (this) {
      requestId = round == null ? null : newRequest(round);
    }
    if (requestId != null) {
      var _ = raft.readIndex(requestId);
    }
  }

  /// Fails the reads that have waited `timeoutNanos` for their read index. Sends a new ReadIndex
  /// request if the last request has had no response for `retryNanos`. Runs on the timer thread.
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

  /// Fails all reads that are waiting for a read index, and all later reads that need one. Reads
  /// that already have their read index keep waiting for it to be applied.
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

  /// Returns how often a batch of reads timed out while waiting for its read index, for metrics.
  public long failedTotal() {
    return failed.sum();
  }

  /// Returns the number of ReadIndex requests that were sent again because the response was late,
  /// for metrics.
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
