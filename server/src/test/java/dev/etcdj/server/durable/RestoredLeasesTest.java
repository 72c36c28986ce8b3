package dev.etcdj.server.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: a restore does not shorten a lease that was renewed after the backup (LEASE-4).
class RestoredLeasesTest {
  @Test
  void aCheckpointedLeaseIsRestoredWithItsFullTtl() {
    Backend backend = new MemoryBackend(BackendOptions.of(() -> 0, () -> {}));
    LeaseStore leases = new LeaseStore(2);
    WriteBatch batch = backend.begin();
    leases.grant(1, 30, batch);
    leases.checkpoint(1, 9, batch);
    batch.publish();

    RestoredDataDir.resetCluster(backend, List.of(), 0);

    try (ReadView view = backend.read()) {
      leases.load(view);
    }
    assertEquals(30, leases.all().getFirst().remainingOrFullTtlSeconds());
  }
}
