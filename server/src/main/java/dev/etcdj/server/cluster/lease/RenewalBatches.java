package dev.etcdj.server.cluster.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.server.consensus.peer.PeerCalls;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import java.util.function.LongUnaryOperator;

/// Forwards keepalives to one leader, many in one request: those that come while [#MAX_UNDER_WAY]
/// requests are under way share the next. etcd's own way takes a request for each, and so a
/// connection for each keepalive that is under way.
///
/// The leader renews what it can renew at once. Everything else is left to etcd's way, so that no
/// keepalive waits for another lease's revoke or checkpoint. So is everything once the leader has
/// turned out to be one of etcd's.
///
/// ```text
/// request   a lease's id, 8 bytes big-endian, for each keepalive
/// answer    its TTL in seconds, or NOT_RENEWED, in the same form and order
/// ```
///
/// Any thread. Bounded by its callers: a client stream limits its pending keepalives.
final class RenewalBatches {
  /// In place of a TTL: nothing is known, ask for this lease alone.
  static final long NOT_RENEWED = 0;

  /// In place of a TTL: the request has failed, so find the leader and ask again.
  static final long FAILED = -1;

  /// Keepalives that are forwarded in etcd's way at a time. Each takes a connection.
  static final int MAX_ALONE = 256;

  static final int MAX_LEASES = 1_024;

  /// More than one, so that a keepalive seldom waits for another's round trip.
  static final int MAX_UNDER_WAY = 4;

  private record Waiter(long id, LongConsumer outcome) {}

  private final PeerCalls calls;
  private final List<String> leaderUrls;
  private final long term;
  private final long timeoutNanos;
  private final long retryTimeoutNanos;

  @GuardedBy("this")
  private final Queue<Waiter> waiting = new ArrayDeque<>();

  @GuardedBy("this")
  private int underWay;

  @GuardedBy("this")
  private final Queue<Runnable> waitingAlone = new ArrayDeque<>();

  @GuardedBy("this")
  private int alone;

  /// Whether the last request has failed. Written by whoever gets the answer, read by senders.
  private volatile boolean failing;

  /// Written by whoever gets the answer, read by callers.
  private volatile boolean unknownToLeader;

  /// @param timeoutNanos of one request
  /// @param retryTimeoutNanos of a request after a failure, since the leader may only be slow
  RenewalBatches(
      PeerCalls calls,
      List<String> leaderUrls,
      long term,
      long timeoutNanos,
      long retryTimeoutNanos) {
    this.calls = calls;
    this.leaderUrls = leaderUrls;
    this.term = term;
    this.timeoutNanos = timeoutNanos;
    this.retryTimeoutNanos = retryTimeoutNanos;
  }

  /// Whether this leads to that leader.
  boolean reaches(List<String> urls, long inTerm) {
    return term == inTerm && leaderUrls.equals(urls);
  }

  /// @param outcome is given the TTL in seconds, [#NOT_RENEWED] or [#FAILED], once, on any thread
  void renew(long id, LongConsumer outcome) {
    if (unknownToLeader) {
      outcome.accept(NOT_RENEWED);
    } else if (add(new Waiter(id, outcome))) {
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

  /// @return whether the caller has to send
  private synchronized boolean add(Waiter waiter) {
    waiting.add(waiter);
    boolean sends = underWay < MAX_UNDER_WAY;
    if (sends) {
      underWay++;
    }
    return sends;
  }

  /// When none waits, the caller's place among those under way is free again.
  private synchronized List<Waiter> take() {
    List<Waiter> batch = new ArrayList<>();
    while (batch.size() < MAX_LEASES && !waiting.isEmpty()) {
      batch.add(waiting.remove());
    }
    if (batch.isEmpty()) {
      underWay--;
    }
    return batch;
  }

  private void sendNext() {
    List<Waiter> batch = take();
    if (batch.isEmpty()) {
      return;
    }
    ByteBuffer ids = ByteBuffer.allocate(batch.size() * Long.BYTES);
    for (Waiter waiter : batch) {
      ids.putLong(waiter.id());
    }
    calls.post(
        leaderUrls,
        LeaseRoutes.BATCH,
        ids.array(),
        failing ? retryTimeoutNanos : timeoutNanos,
        (status, body) -> answered(batch, status, body));
  }

  private void answered(List<Waiter> batch, int status, byte[] body) {
    boolean served = status == 200 && body.length == batch.size() * Long.BYTES;
    failing = !served;
    if (served) {
      sendNext();
      ByteBuffer ttls = ByteBuffer.wrap(body);
      for (Waiter waiter : batch) {
        waiter.outcome().accept(ttls.getLong());
      }
      return;
    }
    if (status == 404) {
      unknownToLeader = true;
    }
    // Those who wait would fare no better, and another member may lead by now.
    for (List<Waiter> failed = batch; !failed.isEmpty(); failed = take()) {
      failed.forEach(waiter -> waiter.outcome().accept(status == 404 ? NOT_RENEWED : FAILED));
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
