package dev.etcdj.core.pipeline;

import dev.etcdj.mvcc.watch.WatchStream;
import dev.etcdj.proto.check.OwnedBy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Sends progress notifications that a client is about to request. A Kubernetes API server reads
/// the current revision for each GET and waits until its watch has reached it, but it requests
/// progress only every 100 ms.
///
/// A stream that requests progress is subscribed for a while. After each linearizable read on its
/// connection, its watchers with `progress_notify` are [notified][WatchStream#notifyProgress].
/// Reads that end together share one notification. Other watchers get none: their clients treat
/// every notification as the response to a progress request.
///
/// Thread-safe.
public final class ProgressAfterReads {
  /// A subscription ends this long after the last request. That delays the next GET by only one
  /// round trip, because an API server sends its first request at once.
  static final long SUBSCRIPTION_NANOS = 10_000_000_000L;

  /// Bounds the notifications that one read causes. The newest subscriptions are kept.
  static final int MAX_STREAMS_PER_CONNECTION = 8;

  /// A client with several endpoints also reads on other members, which may be ahead of this one.
  /// So in a cluster, the stream checks for a newer revision at this interval after each progress
  /// request, until the client's next request is due.
  static final long FOLLOW_UP_NANOS = 20_000_000;

  private static final int FOLLOW_UPS = 4;

  private final boolean enabled;

  private final BooleanSupplier hasPeers;
  private final LongSupplier nanoClock;

  /// The subscribed streams by connection. The lists are immutable.
  private final Map<Object, List<StreamProgress>> subscribed = new ConcurrentHashMap<>();

  /// @param enabled whether the feature gate is on
  /// @param hasPeers whether the cluster has other members
  public ProgressAfterReads(boolean enabled, BooleanSupplier hasPeers, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.enabled = enabled;
    this.hasPeers = hasPeers;
  }

  /// Notifies the streams on the connection of a linearizable read when that call has ended. The
  /// store's revision is then at least the one that the read returned, on whichever thread it ran.
  void notifyAfter(Call read) {
    if (enabled) {
      read.onClose(() -> afterRead(read.connection()));
    }
  }

  void afterRead(Object connection) {
    for (StreamProgress stream : subscribed.getOrDefault(connection, List.of())) {
      stream.loop.execute(stream::afterRead);
    }
  }

  public StreamProgress open(Object connection, CallExecutor loop, WatchStream stream) {
    if (enabled) {
      stream.deferProgressRequests();
    }
    return new StreamProgress(connection, loop, stream);
  }

  /// The progress notifications of one stream.
  @OwnedBy("event-loop")
  public final class StreamProgress {
    private final Object connection;
    private final CallExecutor loop;
    private final WatchStream stream;

    private boolean hasRequested;
    private long requestNanos;
    private int followUpsLeft;
    private boolean closed;

    private StreamProgress(Object connection, CallExecutor loop, WatchStream stream) {
      this.connection = connection;
      this.loop = loop;
      this.stream = stream;
    }

    /// Serves the client's progress request. If a watcher is unsynced, the response is sent after
    /// it has caught up.
    public void request() {
      stream.requestProgress();
      if (!enabled || closed) {
        return;
      }
      beginFollowUps();
      hasRequested = true;
      requestNanos = nanoClock.getAsLong();
      subscribed.compute(
          connection,
          (_, streams) ->
              Stream.concat(Stream.of(this), others(streams))
                  .limit(MAX_STREAMS_PER_CONNECTION)
                  .toList());
    }

    private boolean isSubscribed() {
      return hasRequested && nanoClock.getAsLong() - requestNanos < SUBSCRIPTION_NANOS;
    }

    private void afterRead() {
      if (isSubscribed()) {
        notifyIfNewer();
      } else {
        unsubscribe();
      }
    }

    private void beginFollowUps() {
      if (hasPeers.getAsBoolean()
          && (followUpsLeft > 0 || loop.tryEnqueueAfter(FOLLOW_UP_NANOS, this::followUp))) {
        followUpsLeft = FOLLOW_UPS;
      }
    }

    private void followUp() {
      notifyIfNewer();
      if (--followUpsLeft > 0) {
        var _ = loop.tryEnqueueAfter(FOLLOW_UP_NANOS, this::followUp);
      }
    }

    private void notifyIfNewer() {
      if (!closed) {
        stream.notifyProgress();
      }
    }

    public void close() {
      closed = true;
      if (hasRequested) {
        unsubscribe();
      }
    }

    private void unsubscribe() {
      subscribed.computeIfPresent(
          connection,
          (_, streams) -> {
            List<StreamProgress> rest = others(streams).toList();
            return rest.isEmpty() ? null : rest;
          });
    }

    private Stream<StreamProgress> others(@Nullable List<StreamProgress> streams) {
      return streams == null ? Stream.empty() : streams.stream().filter(each -> !each.equals(this));
    }
  }
}
