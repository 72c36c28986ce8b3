package dev.etcdj.client.concurrency;

import com.google.protobuf.ByteString;
import dev.etcdj.client.eventloop.SharedEventLoops;
import dev.etcdj.client.internal.Abandonable;
import dev.etcdj.client.internal.Errors;
import dev.etcdj.client.kv.Kv;
import dev.etcdj.client.lease.KeepAlive;
import dev.etcdj.client.lease.Lease;
import dev.etcdj.client.transport.Futures;
import dev.etcdj.client.transport.UnknownOutcomeException;
import dev.etcdj.client.watch.Watch;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;

/// A lease that is kept alive while this process runs. Locks and election candidacies are attached
/// to it.
///
/// ```java
/// try (LeaseSession session = client.session(10).join()) {
///   new Mutex(session, "locks/report").lock().join();
/// }
/// ```
///
/// Thread: safe.
public final class LeaseSession implements AutoCloseable {
  private static final int MAX_WRITE_ATTEMPTS = 4;
  private static final long MIN_POLL_SECONDS = 1;
  private static final long MAX_POLL_SECONDS = 5;

  /// How many released names a session remembers, the newest ones.
  private static final int MAX_RELEASED_NAMES = 10_000;

  private final Kv kv;
  private final Watch watch;
  private final Lease lease;
  private final KeepAlive keepAlive;
  private final long pollMillis;

  /// The locks and elections in use, by name. Its monitor guards it and all entries.
  private final Map<ByteString, ContestEntry> entries = new HashMap<>();

  /// The revision at which the key of each name without an entry was deleted. `entries` guards it.
  private final SequencedMap<ByteString, Long> released = new LinkedHashMap<>();

  private final AtomicBoolean listingKeys = new AtomicBoolean();

  private LeaseSession(Kv kv, Watch watch, Lease lease, KeepAlive keepAlive, long ttlSeconds) {
    this.kv = kv;
    this.watch = watch;
    this.lease = lease;
    this.keepAlive = keepAlive;
    this.pollMillis =
        TimeUnit.SECONDS.toMillis(Math.clamp(ttlSeconds / 3, MIN_POLL_SECONDS, MAX_POLL_SECONDS));
    var unused = keepAlive.ended().thenRun(this::expireWaiters);
  }

  /// Opens a session. Applications use `Client.session`.
  public static CompletableFuture<LeaseSession> open(
      Kv kv, Watch watch, Lease lease, long ttlSeconds) {
    CompletableFuture<LeaseSession> opened = new CompletableFuture<>();
    return Futures.acquire(
        lease.grantAndKeepAlive(
            ttlSeconds,
            renewed -> {
              if (opened.isDone()) {
                opened.resultNow().deleteRevivedKeys();
              }
            }),
        keepAlive -> {
          LeaseSession session = new LeaseSession(kv, watch, lease, keepAlive, ttlSeconds);
          opened.complete(session);
          session.scheduleHeldKeyCheck();
          return session;
        },
        LeaseSession::end);
  }

  /// Returns the lease ID.
  public long leaseId() {
    return keepAlive.id();
  }

  /// Completes when the lease has expired or is about to. Other sessions may then acquire this
  /// session's locks. See [KeepAlive#ended].
  ///
  /// It also completes, with [KeepAlive.End#GONE], if the key of a lock or leadership that the
  /// session holds is gone, as after a restore or another client's deletion. The lease is then no
  /// longer renewed. If the session's own client deletes the key, that only releases the lock.
  public CompletableFuture<KeepAlive.End> ended() {
    return keepAlive.ended();
  }

  /// Revokes the lease, which releases all its locks and candidacies.
  public CompletableFuture<Void> end() {
    keepAlive.close();
    // Holders learn of the end before another session can take their locks.
    return ended().thenCompose(why -> revoke()).copy();
  }

  /// The revocation is repeatable, because the server does not choose a lease ID twice.
  private CompletableFuture<Void> revoke() {
    AtomicInteger attempts = new AtomicInteger();
    return repeatable(
            () -> {
              attempts.incrementAndGet();
              return lease.revoke(leaseId());
            })
        .handle(
            (revoked, error) -> {
              if (error != null
                  && !(attempts.get() > 1 && Errors.is(error, RpcError.LEASE_NOT_FOUND))) {
                throw Errors.of(error);
              }
              return null;
            });
  }

  /// Revokes the lease and waits for the response. If that fails or is interrupted, the lease
  /// expires instead.
  @Override
  public void close() {
    try {
      Futures.await(end().handle((result, error) -> this));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Runs a write that does no harm if it arrives twice. It is sent again if its member or its
  /// connection fails, but not after the call's timeout.
  static <T> CompletableFuture<T> repeatable(Supplier<CompletableFuture<T>> write) {
    return write.get().exceptionallyCompose(failure -> repeat(write, Errors.of(failure), 1));
  }

  private static <T> CompletableFuture<T> repeat(
      Supplier<CompletableFuture<T>> write, EtcdException last, int attempts) {
    if (attempts == MAX_WRITE_ATTEMPTS
        || !(last instanceof UnknownOutcomeException)
        || last.code() != RpcError.Code.UNAVAILABLE) {
      return CompletableFuture.failedFuture(last);
    }
    return write
        .get()
        .exceptionallyCompose(
            failure -> {
              EtcdException error = Errors.of(failure);
              // Even if this attempt changed nothing, the outcome of the earlier one is unknown.
              return error instanceof UnknownOutcomeException
                      || Errors.is(error, RpcError.LEASE_NOT_FOUND)
                  ? repeat(write, error, attempts + 1)
                  : CompletableFuture.failedFuture(last);
            });
  }

  /// Calls `action` with the entry of `name`, under the lock that guards it.
  <T> T withEntry(ByteString name, Function<ContestEntry, T> action) {
    synchronized (entries) {
      return action.apply(entries.computeIfAbsent(name, this::newEntry));
    }
  }

  private ContestEntry newEntry(ByteString name) {
    return new ContestEntry(
        this, name, Objects.requireNonNullElse(released.remove(name), 0L), entries);
  }

  /// @param deletedRevision when the entry deleted its key; 0 if it did not
  void removeEntry(ByteString name, ContestEntry idle, long deletedRevision) {
    synchronized (entries) {
      if (entries.remove(name, idle) && deletedRevision != 0) {
        released.put(name, deletedRevision);
        if (released.size() > MAX_RELEASED_NAMES) {
          released.pollFirstEntry();
        }
      }
    }
  }

  private void scheduleHeldKeyCheck() {
    if (!hasEnded()) {
      var unused =
          SharedEventLoops.shared()
              .schedule(this::checkHeldKeys, pollMillis, TimeUnit.MILLISECONDS);
    }
  }

  /// Ends the session if a key that it holds is gone. It reads one key at a time, and leaves a
  /// failed read to the next round.
  private void checkHeldKeys() {
    List<ContestEntry> inUse;
    synchronized (entries) {
      inUse = List.copyOf(entries.values());
    }
    CompletableFuture<Boolean> lost = CompletableFuture.completedFuture(false);
    for (ContestEntry entry : inUse) {
      lost =
          lost.thenCompose(
              found ->
                  found || hasEnded()
                      ? CompletableFuture.completedFuture(found)
                      : entry.hasLostItsKey().exceptionally(error -> false));
    }
    var unused =
        lost.thenAccept(
            found -> {
              if (found) {
                deleteRevivedKeys(); // No renewal will do it.
                ((Abandonable) keepAlive).abandon();
              } else {
                scheduleHeldKeyCheck();
              }
            });
  }

  /// Deletes the released keys that a restore has brought back. They would block their queues for
  /// as long as the session lives. After a failure, the next renewal tries again.
  private void deleteRevivedKeys() {
    synchronized (entries) {
      if (released.isEmpty() || !listingKeys.compareAndSet(false, true)) {
        return;
      }
    }
    var unused =
        lease
            .timeToLive(leaseId(), true)
            .thenAccept(found -> found.keys().forEach(this::deleteIfReleased))
            .whenComplete((done, error) -> listingKeys.set(false));
  }

  private void deleteIfReleased(ByteString key) {
    ByteString suffix = ContestKey.suffix(this);
    if (key.endsWith(suffix)) {
      ByteString name = key.substring(0, key.size() - suffix.size());
      synchronized (entries) {
        if (released.containsKey(name)) {
          var unused = ContestEntry.leave(this, name);
        }
      }
    }
  }

  private void expireWaiters() {
    List<ContestEntry.Claim> waiting = new ArrayList<>();
    synchronized (entries) {
      entries.values().forEach(entry -> waiting.addAll(entry.waiting()));
      entries.values().forEach(ContestEntry::stopCountingDeletions);
    }
    waiting.forEach(ContestEntry.Claim::expire);
  }

  boolean hasEnded() {
    return ended().isDone();
  }

  /// Returns the time between the reads that find what a watch or a lost response did not report.
  long pollMillis() {
    return pollMillis;
  }

  Kv kv() {
    return kv;
  }

  Watch watch() {
    return watch;
  }
}
