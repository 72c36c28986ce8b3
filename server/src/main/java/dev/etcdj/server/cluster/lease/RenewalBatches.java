package dev.etcdj.server.cluster.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.server.consensus.peer.PeerCalls;
import dev.etcdj.server.consensus.propose.Timers;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongConsumer;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/// Forwards keepalives to one leader, many in one request: those that come while a request is under
/// way share the next, which names each lease once. etcd's way takes a request for each, and so a
/// connection for each keepalive that is under way.
///
/// At [LeaseRoutes#BATCH] the leader renews only what it can renew at once, so that no keepalive
/// waits for another lease's revoke or checkpoint. The rest goes to [LeaseRoutes#WAITING_BATCH]. A
/// leader that has neither route gets a request for each keepalive.
///
/// ```text
/// request   a lease's id, 8 bytes big-endian, for each keepalive
/// answer    its TTL in seconds, or one of the constants below, in the same form and order
/// ```
///
/// Any thread. Bounded by its callers: a client stream limits its pending keepalives.
final class RenewalBatches {
  /// In place of a TTL: this route cannot renew the lease, so try the next.
  static final long NOT_RENEWED = 0;

  /// In place of a TTL: the request has failed, so find the leader and ask again.
  static final long FAILED = -1;

  /// In place of a TTL: the lease does not exist. Only a waiting batch can tell.
  static final long NOT_FOUND = -2;

  /// Keepalives that are forwarded in etcd's way at a time. Each takes a connection.
  static final int MAX_ALONE = 256;

  static final int MAX_LEASES = 1_024;

  /// More than one request is under way only after one was late.
  static final int MAX_UNDER_WAY = 4;

  /// @param resendNanos after this time without a response, the keepalives of a request join the
  ///     next one, and the first response counts. The connection may be dead, or the leader slow
  /// @param timeoutNanos of one request
  record Timing(Timers timers, long resendNanos, long timeoutNanos) {}

  private record Waiter(LongConsumer outcome, AtomicBoolean done) {}

  /// The keepalives of one lease. A client repeats those that are late.
  private record Waiters(long id, List<Waiter> all) {
    void accept(long ttlSeconds) {
      for (Waiter waiter : all) {
        if (waiter.done().compareAndSet(false, true)) {
          waiter.outcome().accept(ttlSeconds);
        }
      }
    }
  }

  private final PeerCalls calls;
  private final List<String> leaderUrls;
  private final String path;
  private final Timing timing;

  @GuardedBy("this")
  private final SequencedMap<Long, Waiters> waiting = new LinkedHashMap<>();

  @GuardedBy("this")
  private int underWay;

  /// The request that is under way and not yet late. The next one waits for it.
  @GuardedBy("this")
  private @Nullable Request awaited;

  @GuardedBy("this")
  private final Queue<Runnable> waitingAlone = new ArrayDeque<>();

  @GuardedBy("this")
  private int alone;

  /// Written by whoever gets the answer, read by callers.
  private volatile boolean unknownToLeader;

  RenewalBatches(PeerCalls calls, List<String> leaderUrls, String path, Timing timing) {
    this.calls = calls;
    this.leaderUrls = leaderUrls;
    this.path = path;
    this.timing = timing;
  }

  /// @param outcome is given the TTL in seconds or one of the constants, once, on any thread
  void renew(long id, LongConsumer outcome) {
    if (unknownToLeader) {
      outcome.accept(NOT_RENEWED);
    } else {
      enqueue(id, new Waiter(outcome, new AtomicBoolean()));
      sendNext();
    }
  }

  /// Runs `forward` when fewer than [#MAX_ALONE] others run. [#endAlone] must follow it.
  void beginAlone(Runnable forward) {
    synchronized (this) {
      if (alone == MAX_ALONE) {
        waitingAlone.add(forward);
        return;
      }
      alone++;
    }
    forward.run();
  }

  /// Passes the place on.
  ///
  /// @param later runs the next forward, on another stack because that may end at once
  void endAlone(Executor later) {
    Runnable next;
    synchronized (this) {
      next = waitingAlone.poll();
      if (next == null) {
        alone--;
        return;
      }
    }
    later.execute(next);
  }

  private synchronized void enqueue(long id, Waiter waiter) {
    waiting.computeIfAbsent(id, _ -> new Waiters(id, new ArrayList<>(1))).all().add(waiter);
  }

  private synchronized List<Waiters> take(int max) {
    List<Waiters> batch = new ArrayList<>();
    while (batch.size() < max && !waiting.isEmpty()) {
      batch.add(waiting.pollFirstEntry().getValue());
    }
    return batch;
  }

  private void sendNext() {
    Request request;
    synchronized (this) {
      if (awaited != null || underWay == MAX_UNDER_WAY || waiting.isEmpty()) {
        return;
      }
      underWay++;
      request = new Request(take(MAX_LEASES));
      awaited = request;
    }
    request.send();
  }

  private final class Request {
    private final List<Waiters> batch;

    Request(List<Waiters> batch) {
      this.batch = batch;
    }

    void send() {
      ByteBuffer ids = ByteBuffer.allocate(batch.size() * Long.BYTES);
      for (Waiters waiters : batch) {
        ids.putLong(waiters.id());
      }
      Timers.Handle timer = timing.timers().after(timing.resendNanos(), this::resend);
      calls.post(
          leaderUrls,
          path,
          ids.array(),
          timing.timeoutNanos(),
          (status, body) -> {
            timer.cancel();
            ended(status, body);
          });
    }

    private void resend() {
      for (Waiters waiters : batch) {
        for (Waiter waiter : waiters.all()) {
          if (!waiter.done().get()) {
            enqueue(waiters.id(), waiter);
          }
        }
      }
      stopAwaiting();
      sendNext();
    }

    private void stopAwaiting() {
      synchronized (RenewalBatches.this) {
        if (equals(awaited)) {
          awaited = null;
        }
      }
    }

    private void ended(int status, byte[] body) {
      synchronized (RenewalBatches.this) {
        underWay--;
        stopAwaiting();
      }
      if (status == 200 && body.length == batch.size() * Long.BYTES) {
        ByteBuffer ttls = ByteBuffer.wrap(body);
        for (Waiters waiters : batch) {
          waiters.accept(ttls.getLong());
        }
        sendNext();
        return;
      }
      if (status == 404) {
        unknownToLeader = true;
      }
      // Those who wait would fare no better, and another member may lead by now.
      for (List<Waiters> failed : List.of(batch, take(Integer.MAX_VALUE))) {
        failed.forEach(waiters -> waiters.accept(status == 404 ? NOT_RENEWED : FAILED));
      }
    }
  }

  /// Whether `body` is a request of this kind.
  static boolean isRequest(byte[] body) {
    return body.length % Long.BYTES == 0 && body.length <= MAX_LEASES * Long.BYTES;
  }

  /// The leader's answer to a request.
  ///
  /// @param renew from an id to its TTL or [#NOT_RENEWED]
  static byte[] answer(byte[] request, LongUnaryOperator renew) {
    ByteBuffer ids = ByteBuffer.wrap(request);
    ByteBuffer ttls = ByteBuffer.allocate(request.length);
    while (ids.hasRemaining()) {
      ttls.putLong(renew.applyAsLong(ids.getLong()));
    }
    return ttls.array();
  }
}
