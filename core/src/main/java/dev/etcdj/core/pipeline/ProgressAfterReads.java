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

/// Sends watch progress notifications after linearizable reads, without waiting for the client to
/// request them. This speeds up a Kubernetes API server. For each GET, the API server reads the
/// current revision and waits until its watch has reached that revision, but it requests progress
/// at most every 100 ms.
///
/// A progress request subscribes its watch stream for [#SUBSCRIPTION_NANOS]. After each
/// linearizable read on the same connection, the stream's watchers with `progress_notify` are
/// [notified][WatchStream#notifyProgress]. Reads that end together cause only one notification.
/// Watchers without `progress_notify` are not notified, because their clients treat every
/// notification as the response to a progress request.
///
/// Thread-safe.
public final class ProgressAfterReads {
  /// How long a stream keeps getting notifications after reads, counted from its last progress
  /// request. If this time has run out, the next Kubernetes GET is delayed by only one round trip:
  /// an API server that was idle requests progress at once, without waiting 100 ms.
  static final long SUBSCRIPTION_NANOS = 10_000_000_000L;

  /// The maximum number of subscribed streams on one connection, which limits the notifications
  /// that one read causes. The streams with the most recent progress requests are kept.
  static final int MAX_STREAMS_PER_CONNECTION = 8;

  /// The interval between the follow-ups to a progress request. A follow-up sends a notification if
  /// the store's revision has advanced. The follow-ups cover the 100 ms until the client's next
  /// request.
  ///
  /// They are needed only in a cluster. A client with several endpoints may read from another
  /// member. This member does not see that read, and may reach the read's revision only later.
  static final long FOLLOW_UP_NANOS = 20_000_000;

  private static final int FOLLOW_UPS = 4;

  private final boolean enabled;

  private final BooleanSupplier hasPeers;
  private final LongSupplier nanoClock;

  /// For each connection, the streams that are notified after a read. The lists are immutable.
  private final Map<Object, List<StreamProgress>> subscribed = new ConcurrentHashMap<>();

  /// @param enabled whether the feature gate `WatchProgressAfterReads` is on
  /// @param hasPeers whether the cluster has other members
  public ProgressAfterReads(boolean enabled, BooleanSupplier hasPeers, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.enabled = enabled;
    this.hasPeers = hasPeers;
  }

  /// Arranges that the subscribed streams on the connection of `read` send a progress notification
  /// when `read` is closed. By then the store has reached the revision that the read returned, even
  /// if the read ran on another thread.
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

    /// Serves the client's progress request. If the feature gate is on, this also subscribes the
    /// stream to notifications after reads, and the response waits until all unsynced watchers have
    /// caught up.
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
