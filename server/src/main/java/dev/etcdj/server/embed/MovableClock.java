package dev.etcdj.server.embed;

import dev.etcdj.server.member.RunningMember;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/// The JVM's monotonic clock, plus the time that a test has let pass. Members follow it in all they
/// measure: leases, timeouts, compaction by age. Thread-safe.
public final class MovableClock implements LongSupplier {
  private static final long LOOK_NANOS = 1_000_000;
  private static final int MAX_LOOKS = 10_000;

  private final LongSupplier real = RunningMember.SYSTEM_CLOCK;
  private final AtomicLong passedNanos = new AtomicLong();
  private final Set<RunningMember> members = ConcurrentHashMap.newKeySet();

  @Override
  public long getAsLong() {
    return real.getAsLong() + passedNanos.get();
  }

  /// Lets `time` pass at once, and returns when the leases that have expired by then are gone, with
  /// their keys. Requests under way may time out.
  ///
  /// @throws IllegalStateException when they are still there after 10 s or more: no member leads
  public void advance(Duration time) {
    passedNanos.addAndGet(time.toNanos());
    members.forEach(RunningMember::clockMoved);
    for (int look = 0; members.stream().anyMatch(RunningMember::hasExpiredLeases); look++) {
      if (look == MAX_LOOKS) {
        throw new IllegalStateException("expired leases are not revoked");
      }
      LockSupport.parkNanos(LOOK_NANOS);
    }
  }

  void follow(RunningMember member) {
    members.add(member);
  }

  void forget(RunningMember member) {
    members.remove(member);
  }
}
