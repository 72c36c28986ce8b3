package dev.etcdj.server.observability.tracing;

import io.opentelemetry.sdk.common.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.LongSupplier;

/// The time of spans: the wall clock's, for moments of the monotonic clock, too.
record SpanClock(InstantSource wall, LongSupplier nanoClock) implements Clock {
  @Override
  public long now() {
    Instant now = wall.instant();
    return now.getEpochSecond() * 1_000_000_000L + now.getNano();
  }

  @Override
  public long nanoTime() {
    return nanoClock.getAsLong();
  }
}
