package dev.etcdj.core.consensus.propose;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntUnaryOperator;

/// Generates the IDs by which a member recognizes its own requests (RAFT-124). An ID consists of
/// the low 16 bits of the member ID and a 48-bit counter.
///
/// The counter starts at a random value, not at the current time. Otherwise a member whose clock
/// was set back could reuse an ID after a restart, and give a new request the result or the read
/// index of an old request.
public final class RequestIds {
  private static final int SUFFIX_BITS = 48;
  private static final long SUFFIX_MASK = (1L << SUFFIX_BITS) - 1;

  private final long prefix;
  private final AtomicLong suffix;

  /// @param randomInt given `n`, returns a random number from 0 to `n - 1`
  public RequestIds(long memberId, IntUnaryOperator randomInt) {
    int half = SUFFIX_BITS / 2;
    this.prefix = memberId << SUFFIX_BITS;
    this.suffix =
        new AtomicLong(
            (long) randomInt.applyAsInt(1 << half) << half | randomInt.applyAsInt(1 << half));
  }

  /// Returns a new ID. Thread-safe.
  public long next() {
    return prefix | suffix.incrementAndGet() & SUFFIX_MASK;
  }

  /// Returns the counter of the last ID, without the member prefix.
  long last() {
    return suffix.get();
  }
}
