package dev.etcdj.server.transport.call;

import dev.etcdj.proto.check.OwnedBy;
import io.netty.channel.Channel;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Counts input that a client may send unasked, and that no call pays for: headers that are not
/// whole yet, and messages that a stream has not read. Its connection or stream is closed if it
/// finds no room, or if it makes no progress while others need the memory.
@OwnedBy("event-loop")
public final class HeldInput {
  /// Ordinary headers need less.
  public static final int UNCOUNTED_HEADER_BYTES = 16 << 10;

  private static final long SILENT_SECONDS = 10;

  private final RequestBudget budget;
  private final Channel channel;
  private final int uncountedBytes;
  private final Runnable close;
  private RequestBudget.@Nullable Request held;
  private @Nullable Future<?> timer;
  private boolean heard;
  private boolean complete;
  private boolean refused;

  /// @param uncountedBytes so much is served whatever the others hold
  /// @param close closes the connection or the stream
  public HeldInput(RequestBudget budget, Channel channel, int uncountedBytes, Runnable close) {
    this.uncountedBytes = uncountedBytes;
    this.budget = budget;
    this.channel = channel;
    this.close = close;
  }

  /// Tells that the input has made progress, and needs `bytes` now.
  public void hold(long bytes) {
    hold(bytes, false);
  }

  /// @param isComplete whether the client owes no further input. Its silence then costs it the
  ///     memory only when that is used up, and not whenever a large request waits for its turn
  public void hold(long bytes, boolean isComplete) {
    heard = true;
    complete = isComplete;
    if (bytes <= uncountedBytes || refused || !channel.isActive()) {
      release();
      return;
    }
    if (held == null) {
      held = budget.newRequest(channel);
      timer =
          channel
              .eventLoop()
              .scheduleWithFixedDelay(
                  this::closeIfSilent, SILENT_SECONDS, SILENT_SECONDS, TimeUnit.SECONDS);
    }
    if (!held.setArriving(bytes)) {
      refuse();
    }
  }

  private void closeIfSilent() {
    if (!heard && (complete ? budget.isFull() : budget.isWanted())) {
      refuse();
    }
    heard = false;
  }

  private void refuse() {
    refused = true;
    release();
    budget.countReset();
    close.run();
  }

  /// Nothing is held any more.
  public void release() {
    if (held != null && timer != null) {
      held.release();
      timer.cancel(false);
      held = null;
    }
  }
}
