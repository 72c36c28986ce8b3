package dev.etcdj.server.member;

import dev.etcdj.core.pipeline.WatchSendTimer;
import dev.etcdj.server.observability.metrics.StorageMetrics;
import java.util.function.LongSupplier;

/// Times what is sent to watchers.
record WatchClock(StorageMetrics metrics, LongSupplier nanoClock) implements WatchSendTimer {
  @Override
  public long begin() {
    return nanoClock.getAsLong();
  }

  @Override
  public void sent(long began, Kind kind, int events) {
    long nanos = nanoClock.getAsLong() - began;
    switch (kind) {
      case CONTROL -> metrics.watchControlDuration.observe(nanos);
      case PROGRESS -> metrics.watchProgressDuration.observe(nanos);
      case EVENTS -> {
        metrics.watchEventsDuration.observe(nanos);
        metrics.watchEventDuration.observe(nanos / events);
      }
    }
  }
}
