package dev.etcdj.server.cluster.corruption;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import org.junit.jupiter.api.Test;

/// Checks the response to a peer that asks for a hash.
class PeerHashesTest {
  @Test
  void aHashThatMeetsAShutdownIsRefusedWithoutAnException() {
    byte[] request = "{}".getBytes(UTF_8);
    var backend = new MemoryBackend(BackendOptions.of(() -> 0, () -> {}));
    var options = new KvStore.Options(1_000, 0, () -> 0, () -> {});
    KvStore store = KvStore.open(backend, new Machine().state.leases(), (_, _) -> {}, options);
    assertEquals(200, PeerHashes.answer(request, store).status());

    store.close();
    backend.close();
    assertEquals(503, PeerHashes.answer(request, store).status());
  }
}
