package dev.etcdj.core.pipeline;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// The streams that are being served, for when the server has to end them. As many entries as there
/// are streams. Thread-safe.
public final class OpenStreams {
  /// @param wantsLeader whether it is to end while there is no leader (WATCH-100)
  /// @param endless whether it lasts until its caller ends it
  private record Kind(boolean wantsLeader, boolean endless) {}

  private final Map<Call, Kind> streams = new ConcurrentHashMap<>();

  // Written by who ends the member, read by the loops on which streams begin.
  private volatile boolean draining;

  void add(Call stream, boolean wantsLeader, boolean endless) {
    streams.put(stream, new Kind(wantsLeader, endless));
    // drain() may have looked before.
    if (draining && endless && streams.remove(stream) != null) {
      stream.failed(CallErrors.stopped());
    }
  }

  void remove(Call stream) {
    streams.remove(stream);
  }

  /// There has been no leader for too long.
  void leaderLost() {
    end(Kind::wantsLeader, stream -> stream.move(CallErrors.noLeader()));
  }

  /// The member is about to end: streams that would go on for ever end now, and so does each that
  /// still comes. Those that answer one request may finish.
  void drain() {
    draining = true;
    end(Kind::endless, stream -> stream.failed(CallErrors.stopped()));
  }

  private void end(Predicate<Kind> which, Consumer<Call> end) {
    streams.forEach(
        (stream, kind) -> {
          if (which.test(kind) && streams.remove(stream) != null) {
            end.accept(stream);
          }
        });
  }
}
