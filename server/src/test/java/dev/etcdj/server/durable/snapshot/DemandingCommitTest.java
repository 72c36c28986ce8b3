package dev.etcdj.server.durable.snapshot;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.proto.check.StorageException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: what is of no use before it is durable is not waited for when there is no room.
@Timeout(20)
class DemandingCommitTest {
  @Test
  void failsWhereABackendWaitsForRoom() {
    AtomicLong capacityBytes = new AtomicLong(Long.MAX_VALUE);
    try (MemoryBackend backend =
        new MemoryBackend(BackendOptions.of(System::nanoTime, () -> {}), capacityBytes::get)) {
      WriteBatch batch = backend.begin();
      batch.put(Bucket.KEY, new byte[] {1}, new byte[1_000]);
      batch.publish();
      capacityBytes.set(10);
      DemandingCommit commit = new DemandingCommit(backend, backend::doWork);
      StorageException full = assertThrows(StorageException.class, commit::run);
      assertTrue(full.getMessage().contains("cannot be written: "), full.getMessage());
      capacityBytes.set(Long.MAX_VALUE);
    }
  }
}
