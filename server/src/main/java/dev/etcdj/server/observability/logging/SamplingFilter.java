package dev.etcdj.server.observability.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.concurrent.atomic.AtomicLongArray;

/// Lets through, in each second, the first 100 lines of the same level and message, then every
/// hundredth, so that a failure that repeats does not drown the log or the disk. Lines are told
/// apart by a hash over a fixed number of counters; two that share one are counted together.
public final class SamplingFilter extends Filter<ILoggingEvent> {
  private static final int COUNTERS = 4096;
  private static final long FIRST = 100;
  private static final long THEN_EVERY = 100;

  /// A count in the low half, the second that it is of in the high half. Clearing all of them each
  /// second would cost milliseconds in code that is not compiled, and raft's loop logs an election.
  private final AtomicLongArray counters = new AtomicLongArray(COUNTERS);

  @Override
  public FilterReply decide(ILoggingEvent event) {
    long none = (event.getTimeStamp() / 1000) << Integer.SIZE;
    int hash = 31 * event.getLevel().hashCode() + String.valueOf(event.getMessage()).hashCode();
    int count =
        (int) counters.accumulateAndGet(Math.floorMod(hash, COUNTERS), none, SamplingFilter::next);
    return count <= FIRST || (count - FIRST) % THEN_EVERY == 0
        ? FilterReply.NEUTRAL
        : FilterReply.DENY;
  }

  /// @param none what a counter of this second is before its first line
  private static long next(long counter, long none) {
    return (counter >>> Integer.SIZE == none >>> Integer.SIZE ? counter : none) + 1;
  }
}
