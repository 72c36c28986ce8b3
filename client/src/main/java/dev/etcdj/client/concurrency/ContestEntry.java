package dev.etcdj.client.concurrency;

import com.google.protobuf.ByteString;
import dev.etcdj.client.eventloop.SharedEventLoops;
import dev.etcdj.client.internal.Errors;
import dev.etcdj.client.transport.Futures;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// One session's part in a lock or an election. All handles of the session with that name share it.
///
/// An *acquisition* lasts from the first `lock` until `unlock`, and each `lock` is a *claim* on it.
/// A call is bound to its acquisition before it returns, and the writes run one at a time in the
/// order of the calls. So no call acts on a later acquisition, however slow it is.
///
/// Thread: `lock`, which all entries of the session share, guards all fields. Requests start and
/// futures complete outside it.
final class ContestEntry {
  /// Beyond this many, a call fails with RESOURCE_EXHAUSTED, unless it ends an acquisition.
  private static final int MAX_QUEUED_WRITES = 10_000;

  private final LeaseSession session;
  private final ByteString name;
  private final ContestKey key;
  private final Object lock;

  private @Nullable Acquisition current;
  private CompletableFuture<?> lastWrite = CompletableFuture.completedFuture(null);
  private int queuedWrites;
  private boolean sweeping;

  private static final class Acquisition {
    final Set<Claim> waiting = new HashSet<>();

    /// The create revision of the key; 0 until it is known.
    long createRevision;

    /// The create revision in the last ownership that a caller got; 0 if none has.
    long grantedRevision;

    /// The requests of this client that may have deleted the key of `createRevision`.
    AtomicInteger ownDeletions = new AtomicInteger();

    /// Whether only `unlock` ends it, because a claim was granted or its future was cancelled.
    boolean kept;
  }

  /// @param deletedRevision when an earlier entry deleted the key; 0 if none did
  ContestEntry(LeaseSession session, ByteString name, long deletedRevision, Object lock) {
    this.session = session;
    this.name = name;
    this.key = new ContestKey(session, name, deletedRevision);
    this.lock = lock;
  }

  /// Joins the queue with `value`. The caller holds `lock`.
  ///
  /// @param kind begins the text of errors
  Claim enter(ByteString value, String kind) {
    if (current == null) {
      current = new Acquisition();
    }
    Claim claim = new Claim(current, kind);
    current.waiting.add(claim);
    var unused =
        enqueueIfRoom(() -> claim.place(value))
            .whenCompleteAsync(claim::placed, SharedEventLoops.shared());
    return claim;
  }

  /// Changes the value of the current acquisition's key. The caller holds `lock`.
  ///
  /// @return empty if there is no such key
  CompletableFuture<Optional<ResponseHeader>> proclaim(ByteString value) {
    Acquisition target = current;
    return enqueueIfRoom(
        () ->
            target == null
                ? CompletableFuture.completedFuture(Optional.empty())
                : key.update(target.createRevision, value));
  }

  /// Ends the current acquisition of `name`, whether it waits or was granted.
  static CompletableFuture<ResponseHeader> leave(LeaseSession session, ByteString name) {
    List<Claim> cancelled = new ArrayList<>();
    CompletableFuture<ResponseHeader> deleted =
        session.withEntry(
            name,
            entry -> {
              cancelled.addAll(entry.waiting());
              return entry.current == null
                  ? entry.enqueueIfRoom(entry.key::delete)
                  : entry.release();
            });
    // Their callbacks may unlock too. That must happen before this caller can lock again.
    cancelled.forEach(
        claim -> claim.granted.completeExceptionally(RpcError.CONTEXT_CANCELED.exception()));
    return deleted;
  }

  /// Returns the claims that are not decided yet. The caller holds `lock`.
  List<Claim> waiting() {
    return current == null ? List.of() : List.copyOf(current.waiting);
  }

  /// Reads the key, and returns whether a caller holds an ownership whose key is gone. If this
  /// client has deleted the key, the caller has unlocked instead.
  CompletableFuture<Boolean> hasLostItsKey() {
    long held = grantedRevision();
    if (held == 0) {
      return CompletableFuture.completedFuture(false);
    }
    return session
        .kv()
        .get(key.bytes())
        .thenApply(
            found ->
                found.kvs().stream().noneMatch(pair -> pair.createRevision() == held)
                    && isLost(held));
  }

  private boolean isLost(long held) {
    synchronized (lock) {
      if (current == null || current.grantedRevision != held) {
        return false;
      }
      if (current.createRevision != held || current.ownDeletions.get() == 0) {
        return true;
      }
      current.grantedRevision = 0;
      current.kept = false;
      if (current.waiting.isEmpty()) {
        var unused = release();
      }
      return false;
    }
  }

  /// The caller holds `lock`.
  void stopCountingDeletions() {
    session.kv().ownDeletions().forget(key.bytes());
  }

  /// Records the place that a claim has got. The caller holds `lock`.
  private void placedAt(Acquisition acquisition, long createRevision) {
    if (acquisition.createRevision == createRevision) {
      return;
    }
    if (acquisition.createRevision != 0) {
      acquisition.kept = false; // The key that was granted is gone.
      if (acquisition.ownDeletions.get() > 0) {
        acquisition.grantedRevision = 0;
      }
    }
    acquisition.createRevision = createRevision;
    if (acquisition == current && !session.hasEnded()) {
      acquisition.ownDeletions = session.kv().ownDeletions().track(key.bytes());
    }
  }

  private long grantedRevision() {
    synchronized (lock) {
      return current == null ? 0 : current.grantedRevision;
    }
  }

  private CompletableFuture<ResponseHeader> release() {
    current = null;
    stopCountingDeletions();
    return enqueue(key::delete);
  }

  private <T> CompletableFuture<T> enqueueIfRoom(Supplier<CompletableFuture<T>> write) {
    return queuedWrites < MAX_QUEUED_WRITES
        ? enqueue(write)
        : CompletableFuture.failedFuture(
            new EtcdException(
                RpcError.Code.RESOURCE_EXHAUSTED,
                "too many pending calls on one lock or election"));
  }

  /// Runs `write` after all earlier writes, even if the returned future is cancelled.
  private <T> CompletableFuture<T> enqueue(Supplier<CompletableFuture<T>> write) {
    queuedWrites++;
    CompletableFuture<T> written =
        lastWrite.thenComposeAsync(previous -> write.get(), SharedEventLoops.shared());
    lastWrite =
        written.handle(
            (result, error) -> {
              synchronized (lock) {
                queuedWrites--;
                retireIfIdle();
              }
              return null;
            });
    return written.copy();
  }

  private void retireIfIdle() {
    if (current != null || queuedWrites > 0 || sweeping) {
      return;
    }
    if (key.mayBeLeftOver() && !session.hasEnded()) {
      sweeping = true;
      var unused =
          SharedEventLoops.shared()
              .schedule(this::sweep, session.pollMillis(), TimeUnit.MILLISECONDS);
    } else {
      session.removeEntry(name, this, key.deletedRevision());
    }
  }

  /// Deletes a key that nobody wants. It would block the queue for as long as the session lives.
  private void sweep() {
    var unused =
        session
            .kv()
            .get(key.bytes())
            .whenComplete(
                (found, error) -> {
                  synchronized (lock) {
                    sweeping = false;
                    if (current == null
                        && error == null
                        && (!found.kvs().isEmpty() || key.isDeletionPending())) {
                      var unusedDeletion = release();
                    }
                    retireIfIdle();
                  }
                });
  }

  /// One call of `lock` or `campaign`.
  final class Claim {
    private final Acquisition acquisition;
    private final String kind;
    private final CompletableFuture<Ownership> granted = new CompletableFuture<>();

    /// Completes when the claim is decided, or is known to wait behind another session.
    private final CompletableFuture<Boolean> queued = new CompletableFuture<>();

    /// Keeps a grant and a failure from both taking effect.
    private final AtomicBoolean decided = new AtomicBoolean();

    private CompletableFuture<?> withdrawal = CompletableFuture.completedFuture(null);

    private Claim(Acquisition acquisition, String kind) {
      this.acquisition = acquisition;
      this.kind = kind;
    }

    /// Returns the outcome. A caller that cancels it stays in the queue.
    CompletableFuture<Ownership> future() {
      var unused = granted.whenComplete((ownership, error) -> keep());
      return granted;
    }

    /// Waits for the outcome, and withdraws the claim unless it is granted. The timeout cannot end
    /// the wait before the first response, so a free lock is always taken.
    Optional<Ownership> await(Duration timeout) throws InterruptedException {
      long startNanos = System.nanoTime();
      var unused = granted.whenComplete((ownership, error) -> queued.complete(true));
      Optional<Ownership> won;
      try {
        Futures.await(queued);
        won = Futures.await(granted, timeout.minusNanos(System.nanoTime() - startNanos));
      } catch (InterruptedException | RuntimeException e) {
        granted.cancel(false);
        try {
          Futures.await(withdraw());
        } catch (EtcdException stillQueued) {
          e.addSuppressed(stillQueued);
        }
        throw e;
      }
      if (won.isPresent()) {
        keep();
      } else {
        Futures.await(withdraw());
      }
      return won;
    }

    void expire() {
      fail(new EtcdException(RpcError.Code.UNKNOWN, kind + ": session is expired"));
    }

    private CompletableFuture<ContestKey.Place> place(ByteString value) {
      synchronized (lock) {
        if (acquisition != current || session.hasEnded()) {
          return CompletableFuture.failedFuture(RpcError.CONTEXT_CANCELED.exception());
        }
      }
      return key.create(value)
          .thenApply(
              place -> {
                synchronized (lock) {
                  placedAt(acquisition, place.createRevision());
                }
                return place;
              });
    }

    private void placed(ContestKey.Place place, @Nullable Throwable error) {
      if (error != null) {
        if (session.hasEnded() || Errors.is(error, RpcError.LEASE_NOT_FOUND)) {
          expire();
        } else {
          fail(error);
        }
      } else if (place.first()) {
        grant(place, place.header());
      } else {
        queued.complete(true);
        awaitTurn(place);
      }
    }

    private void awaitTurn(ContestKey.Place place) {
      CompletableFuture<Optional<ResponseHeader>> turn =
          QueueWait.start(
              session,
              ContestKey.contest(name),
              new Ownership(key.bytes(), place.createRevision(), place.header()));
      var unused = granted.whenComplete((ownership, error) -> turn.cancel(false));
      var unusedTurn =
          turn.whenComplete(
              (header, error) -> {
                if (error == null) {
                  header.ifPresentOrElse(first -> grant(place, first), this::expire);
                } else {
                  fail(error);
                }
              });
    }

    private void grant(ContestKey.Place place, ResponseHeader header) {
      if (session.hasEnded()) {
        expire();
      } else if (decided.compareAndSet(false, true)
          && granted.complete(new Ownership(key.bytes(), place.createRevision(), header))) {
        synchronized (lock) {
          // The caller's callback may have deleted the key and locked again by now.
          if (acquisition.createRevision == place.createRevision()) {
            acquisition.grantedRevision = place.createRevision();
          }
        }
      }
    }

    private void fail(Throwable error) {
      if (!granted.isDone() && decided.compareAndSet(false, true)) {
        var unused = withdraw();
        granted.completeExceptionally(error);
      }
    }

    private void keep() {
      synchronized (lock) {
        acquisition.kept |= acquisition.waiting.remove(this);
      }
    }

    /// Ends the acquisition if no other call needs it, and returns the deletion of its key.
    private CompletableFuture<?> withdraw() {
      synchronized (lock) {
        boolean last = acquisition.waiting.remove(this) && acquisition.waiting.isEmpty();
        if (last && !acquisition.kept && acquisition == current) {
          withdrawal = release();
        }
        return withdrawal;
      }
    }
  }
}
