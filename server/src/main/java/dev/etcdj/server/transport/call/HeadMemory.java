package dev.etcdj.server.transport.call;

import dev.etcdj.proto.check.OwnedBy;
import io.netty.channel.Channel;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Counts the memory that the request headers of one connection hold before a call can pay for it.
/// A codec collects headers until they are whole, and no flow control holds them back. So the
/// connection is closed if they find no room, or if its client is silent while others need the
/// memory.
@OwnedBy("event-loop")
public final class HeadMemory {
  /// Ordinary headers need less. They are not counted, so they are served whatever the others hold.
  public static final int UNCOUNTED_BYTES = 16 << 10;

  private static final long SILENT_SECONDS = 10;

  private final RequestBudget budget;
  private final Channel channel;
  private final Runnable close;
  private RequestBudget.@Nullable Request held;
  private @Nullable Future<?> timer;
  private boolean heard;
  private boolean refused;

  /// @param close closes the connection; [#release] must follow
  public HeadMemory(RequestBudget budget, Channel channel, Runnable close) {
    this.budget = budget;
    this.channel = channel;
    this.close = close;
  }

  /// Tells that the client has sent something, and that its headers now need `bytes`. The largest
  /// such size stays counted until [#release].
  public void hold(long bytes) {
    heard = true;
    if (bytes <= UNCOUNTED_BYTES || refused || !channel.isActive()) {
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
    if (bytes > held.arriving() && !held.setArriving(bytes)) {
      refuse();
    }
  }

  private void closeIfSilent() {
    if (!heard && budget.isWanted()) {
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

  /// The codec holds nothing any more.
  public void release() {
    if (held != null && timer != null) {
      held.release();
      timer.cancel(false);
      held = null;
    }
  }
}
