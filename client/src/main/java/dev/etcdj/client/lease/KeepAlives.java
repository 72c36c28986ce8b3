package dev.etcdj.client.lease;

import dev.etcdj.client.internal.Abandonable;
import dev.etcdj.client.internal.Calls;
import dev.etcdj.client.internal.Errors;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Renews all leases of a client over one stream, each after a third of its TTL.
///
/// If the stream breaks, the client reopens it on any available member and renews every lease
/// immediately. It does the same if a renewal gets no response for a sixth of the TTL, because the
/// member may be stalled or partitioned. The member may also just be slow, so responses on the old
/// stream still count. A lease is reported as lost when no renewal succeeds for a whole TTL.
///
/// Thread: all state belongs to one event loop; callers and streams hand over to it.
final class KeepAlives {
  private static final long FIRST_REOPEN_MILLIS = 25;
  private static final long MAX_REOPEN_MILLIS = 250;

  /// This many cover a whole TTL. One more cancels the oldest.
  private static final int MAX_SLOW_STREAMS = 6;

  /// For an answer, however short the lease.
  private static final long MIN_PATIENCE_NANOS = 500_000_000;

  /// Of a lease that was granted elsewhere, until the first answer tells.
  private static final long UNKNOWN_TTL_SECONDS = 10;

  private final Calls calls;
  private final ScheduledExecutorService loop;
  private final Map<Long, Renewed> leases = new HashMap<>();
  private @Nullable Stream stream;

  /// Replaced streams that still owe a useful response, the oldest first.
  private final Deque<Stream> slowStreams = new ArrayDeque<>();

  private long reopenMillis = FIRST_REOPEN_MILLIS;
  private boolean loggingIn;

  /// Creates the renewer. It opens its stream when the first lease is added.
  KeepAlives(Calls calls) {
    this.calls = calls;
    this.loop = calls.transport().scheduler();
  }

  KeepAlive add(long id, Consumer<LeaseKeepAliveResponse> listener) {
    return add(id, System.nanoTime(), UNKNOWN_TTL_SECONDS, listener);
  }

  /// @param sentNanos when the lease was asked for
  /// @param ttlSeconds how long it lives without a renewal
  KeepAlive add(
      long id, long sentNanos, long ttlSeconds, Consumer<LeaseKeepAliveResponse> listener) {
    Handle handle = new Handle(id, listener);
    loop.execute(
        () -> {
          Renewed lease = leases.computeIfAbsent(id, key -> new Renewed(id, sentNanos, ttlSeconds));
          lease.handles.add(handle);
          if (stream == null) {
            open();
          } else {
            lease.renew(stream);
          }
        });
    return handle;
  }

  private void open() {
    if (leases.isEmpty() || stream != null || loggingIn) {
      return;
    }
    loggingIn = true;
    CompletableFuture<Void> login = calls.login();
    var unused =
        login.whenCompleteAsync(
            (ignored, error) -> {
              loggingIn = false;
              if (error != null) {
                reopen();
              } else if (!leases.isEmpty()) {
                open(login);
              }
            },
            loop);
  }

  private void open(CompletableFuture<Void> login) {
    Stream opened = new Stream(calls.stream(LeaseGrpc.getLeaseKeepAliveMethod()), login);
    stream = opened;
    opened.call.start(opened, new Metadata());
    opened.call.request(1);
    leases.values().forEach(lease -> lease.renew(opened));
  }

  private void close(String why) {
    Stream open = stream;
    stream = null;
    if (open != null) {
      open.call.cancel(why, null);
    }
  }

  private void replace(Stream slow) {
    Calls.avoidMemberOf(slow.call);
    calls.transport().refused();
    slowStreams.add(slow);
    if (slowStreams.size() > MAX_SLOW_STREAMS) {
      slowStreams.remove().call.cancel("a renewal was not answered", null);
    }
    stream = null;
    open();
  }

  /// Stops waiting on slow streams for the renewals of lease `id` that were sent up to that time.
  private void forgetRenewals(long id, long untilNanos) {
    for (Stream slow : List.copyOf(slowStreams)) {
      slow.sentNanos.computeIfPresent(id, (key, sent) -> sent - untilNanos > 0 ? sent : null);
      if (slow.sentNanos.isEmpty() || leases.isEmpty()) {
        slowStreams.remove(slow);
        slow.call.cancel("another stream has taken over", null);
      }
    }
  }

  private void broken(Stream which) {
    slowStreams.remove(which);
    if (which != stream) {
      return;
    }
    stream = null;
    reopen();
  }

  private void reopen() {
    if (calls.transport().closed()) {
      List.copyOf(leases.values()).forEach(lease -> lease.end(KeepAlive.End.CLOSED));
      return;
    }
    calls.transport().refused();
    var unused = loop.schedule(() -> open(), reopenMillis, TimeUnit.MILLISECONDS);
    reopenMillis = Math.min(MAX_REOPEN_MILLIS, 2 * reopenMillis);
  }

  private void answered(Stream by, LeaseKeepAliveResponse response) {
    Renewed lease = leases.get(response.id());
    Long sentNanos = by.sentNanos.remove(response.id());
    if (sentNanos == null || lease == null) {
      return;
    }
    reopenMillis = FIRST_REOPEN_MILLIS;
    forgetRenewals(response.id(), sentNanos);
    if (response.ttlSeconds() <= 0) {
      lease.end(KeepAlive.End.GONE);
    } else {
      lease.answered(response, sentNanos);
    }
  }

  /// A lease with those who want it to live.
  ///
  /// Its time counts from when the answered renewal was sent, so that it is over here no later than
  /// at the server, however long the answer was under way.
  private final class Renewed {
    final List<Handle> handles = new ArrayList<>();
    private final long id;
    private long ttlNanos;

    /// When the next renewal is due.
    private long dueNanos = System.nanoTime();

    private @Nullable Future<?> next;
    private Future<?> expiry;

    Renewed(long id, long sentNanos, long ttlSeconds) {
      this.id = id;
      this.ttlNanos = TimeUnit.SECONDS.toNanos(ttlSeconds);
      this.expiry = expireAfter(sentNanos);
    }

    private Future<?> expireAfter(long sent) {
      return in(sent + ttlNanos - System.nanoTime(), () -> end(KeepAlive.End.LOST));
    }

    private Future<?> in(long nanos, Runnable task) {
      return loop.schedule(task, nanos, TimeUnit.NANOSECONDS);
    }

    void renew(Stream by) {
      if (by.sentNanos.putIfAbsent(id, System.nanoTime()) == null) {
        by.call.sendMessage(LeaseKeepAliveRequest.newBuilder().setID(id).build());
      }
      advance();
    }

    /// Renews the lease or replaces the stream if it is time, and otherwise waits for that time.
    private void advance() {
      Stream current = stream;
      if (current == null) {
        return; // The next stream renews every lease.
      }
      long now = System.nanoTime();
      long waitNanos = dueNanos - now;
      Long sent = current.sentNanos.get(id);
      if (sent != null) {
        waitNanos = Math.max(waitNanos, sent - now) + Math.max(MIN_PATIENCE_NANOS, ttlNanos / 6);
      }
      if (waitNanos > 0) {
        then(waitNanos, this::advance);
      } else if (sent == null) {
        renew(current);
      } else {
        replace(current);
      }
    }

    void answered(LeaseKeepAliveResponse response, long sentNanos) {
      ttlNanos = TimeUnit.SECONDS.toNanos(response.ttlSeconds());
      if (System.nanoTime() - sentNanos >= ttlNanos) {
        end(KeepAlive.End.LOST);
        return;
      }
      dueNanos = sentNanos + ttlNanos / 3;
      expiry.cancel(false);
      expiry = expireAfter(sentNanos);
      advance();
      List.copyOf(handles).forEach(handle -> handle.listener.accept(response));
    }

    private void then(long nanos, Runnable task) {
      if (next != null) {
        next.cancel(false);
      }
      next = in(nanos, task);
    }

    void remove(Handle handle) {
      handles.remove(handle);
      if (handles.isEmpty()) {
        end(KeepAlive.End.CLOSED);
      }
    }

    void end(KeepAlive.End why) {
      expiry.cancel(false);
      if (next != null) {
        next.cancel(false);
      }
      leases.remove(id);
      forgetRenewals(id, System.nanoTime());
      if (leases.isEmpty()) {
        close("no lease left");
      }
      handles.forEach(handle -> handle.ended.publish(why));
    }
  }

  /// One caller's interest in a lease.
  private final class Handle implements KeepAlive, Abandonable {
    private final long id;
    private final Consumer<LeaseKeepAliveResponse> listener;
    private final SharedFuture<End> ended = new SharedFuture<>();

    Handle(long id, Consumer<LeaseKeepAliveResponse> listener) {
      this.id = id;
      this.listener = listener;
    }

    @Override
    public long id() {
      return id;
    }

    @Override
    public CompletableFuture<End> ended() {
      return ended;
    }

    @Override
    public void close() {
      end(End.CLOSED);
    }

    @Override
    public void abandon() {
      end(End.GONE);
    }

    void end(End why) {
      loop.execute(
          () -> {
            ended.publish(why);
            Renewed lease = leases.get(id);
            if (lease != null) {
              lease.remove(this);
            }
          });
    }
  }

  /// One stream; its callbacks come on a transport thread and hand over.
  private final class Stream
      extends ClientCall.Listener<dev.etcdj.proto.etcdserverpb.LeaseKeepAliveResponse> {
    final ClientCall<LeaseKeepAliveRequest, dev.etcdj.proto.etcdserverpb.LeaseKeepAliveResponse>
        call;

    /// When each unanswered renewal was sent, by lease ID. A lease has at most one on a stream.
    final Map<Long, Long> sentNanos = new HashMap<>();

    private final CompletableFuture<Void> login;

    Stream(
        ClientCall<LeaseKeepAliveRequest, dev.etcdj.proto.etcdserverpb.LeaseKeepAliveResponse> call,
        CompletableFuture<Void> login) {
      this.login = login;
      this.call = call;
    }

    @Override
    public void onMessage(dev.etcdj.proto.etcdserverpb.LeaseKeepAliveResponse wire) {
      LeaseKeepAliveResponse response = LeaseKeepAliveResponse.of(wire);
      loop.execute(
          () -> {
            call.request(1);
            answered(this, response);
          });
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      calls.expireLogin(login, Errors.of(status).text());
      loop.execute(() -> broken(this));
    }
  }
}
