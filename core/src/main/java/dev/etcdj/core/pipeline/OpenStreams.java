package dev.etcdj.core.pipeline;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// Tracks the open streams, so that the member can end them when it loses the leader or shuts down.
/// Thread-safe.
public final class OpenStreams {
  /// @param requiresLeader whether the stream must end when this member has no leader (WATCH-100)
  /// @param endless whether the stream stays open until the client ends it, as a `Watch` stream
  ///     does
  private record Kind(boolean requiresLeader, boolean endless) {}

  private final Map<Call, Kind> streams = new ConcurrentHashMap<>();

  // Written by the thread that shuts the member down, and read by event loops that open streams.
  private volatile boolean draining;

  void add(Call stream, boolean requiresLeader, boolean endless) {
    streams.put(stream, new Kind(requiresLeader, endless));
    // A concurrent drain() may have missed this stream.
    if (draining && endless && streams.remove(stream) != null) {
      stream.failed(CallErrors.stopped());
    }
  }

  void remove(Call stream) {
    streams.remove(stream);
  }

  /// Ends the streams that require a leader. [LeaderMonitor] calls this when this member has had no
  /// leader for too long. A watch sends a last progress notification before it ends.
  void leaderLost() {
    end(Kind::requiresLeader, stream -> stream.endForFailover(CallErrors.noLeader()));
  }

  /// Prepares for shutdown: ends all bidirectional streams, such as `Watch`, including those that
  /// open later. Streams that respond to a single request are left to finish.
  ///
  /// Unlike [#leaderLost], this uses [Call#failed] and not [Call#endForFailover], so a watch sends
  /// no last progress notification.
  void drain() {
    draining = true;
    end(Kind::endless, stream -> stream.failed(CallErrors.stopped()));
  }

  private void end(Predicate<Kind> filter, Consumer<Call> end) {
    streams.forEach(
        (stream, kind) -> {
          if (filter.test(kind) && streams.remove(stream) != null) {
            end.accept(stream);
          }
        });
  }
}
