package dev.etcdj.mvcc.backend;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.testkit.disk.FaultyDevice;
import dev.etcdj.testkit.disk.FaultyDevice.Fault;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// The contract on the twin, and the faults only it can show.
final class MemoryBackendTest extends BackendFaultsContractTest {
  private static final class Device extends FaultyDevice implements MemoryBackend.Device {}

  private final Device device = new Device();

  @Override
  void withFault(Fault fault, Runnable work) {
    device.failNextCommit(fault);
    work.run();
  }

  @Override
  BatchedBackend open(BackendOptions options) {
    return new MemoryBackend(options, device);
  }

  @Override
  BatchedBackend reopen(BackendOptions options) {
    return ((MemoryBackend) backend).reopen(options);
  }

  @Override
  BatchedBackend crashAndReopen(BackendOptions options) {
    return ((MemoryBackend) backend).reopen(options);
  }

  /// Both a commit that had not happened and one that had are found, but never less than promised.
  @Test
  void aCrashMayOrMayNotLoseABatchInFlight() {
    Set<String> outcomes = new HashSet<>();
    for (long seed = 0; seed < 40; seed++) {
      MemoryBackend crashing = new MemoryBackend(options().withCadence(2, INTERVAL_NANOS));
      backend = crashing;
      put(Bucket.META, "last", "1");
      commitNow();
      put(Bucket.META, "last", "2");
      put(Bucket.META, "last", "3");
      put(Bucket.META, "last", "4");
      Random random = new Random(seed);
      backend = crashing.reopen(options(), device, pending -> random.nextInt(pending + 1));
      outcomes.add(get(Bucket.META, "last"));
    }
    assertEquals(Set.of("1", "3", "4"), outcomes);
  }

  @Test
  void aCommitCanFailAfterItTookEffect() {
    aFailedCommitEndsItAllButNotReading(Fault.ERROR_AFTER_WRITE);
    assertEquals("1", get(Bucket.META, "a"));
  }

  /// A publisher that waited for a commit that then finds no room would wait for ever, and the
  /// member's end with it.
  @Test
  void nobodyWaitsForAFullDisk() {
    backend = open(options().withCadence(1, INTERVAL_NANOS));
    device.limitTo(10);
    put(Bucket.META, "a", "1");
    put(Bucket.META, "b", "1");
    assertFalse(backend.hasRoom());
    put(Bucket.META, "c", "1");
    assertEquals(BackendSpace.Kind.DISK_FULL, backend.space().shortage().kind());
    assertFalse(backend.hasRoom(), "the next one has to ask");
    assertEquals("1", get(Bucket.META, "c"));
    device.limitTo(Long.MAX_VALUE);
    clock.addAndGet(backend.nanosUntilDue());
    commitNow();
    assertTrue(backend.hasRoom());
    assertEquals(3, backend.durable);
  }
}
