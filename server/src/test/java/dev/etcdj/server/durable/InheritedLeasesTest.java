package dev.etcdj.server.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.core.statemachine.state.LeaseStore;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.mvcc.schema.WireKeyValue;
import dev.etcdj.server.durable.snapshot.DemandingCommit;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/// Guarantee: after `--expire-leases` no old lease ID exists, and each leased key has a lease with
/// its full TTL. A crash never leaves a key without a lease.
class InheritedLeasesTest {
  private static final BackendOptions OPTIONS =
      BackendOptions.of(() -> 0, () -> {}).withCadence(2, 1);
  private static final long[] LEASES = {0, 7, -3, Long.MAX_VALUE};

  private MemoryBackend backend;

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("k" + number);
  }

  private static long ttlOfKey(int number) {
    return 10L * (number % LEASES.length);
  }

  private void fill(int keys) {
    backend = new MemoryBackend(OPTIONS);
    LeaseStore leases = new LeaseStore(2);
    WriteBatch batch = backend.begin();
    for (int i = 1; i < LEASES.length; i++) {
      leases.grant(LEASES[i], ttlOfKey(i), batch);
      leases.checkpoint(LEASES[i], 3, batch);
    }
    for (int i = 0; i < keys; i++) {
      long lease = LEASES[i % LEASES.length];
      byte[] value = WireKeyValue.encode(key(i).toByteArray(), i + 2, i + 2, 1, key(i), lease);
      batch.put(Bucket.KEY, RevisionKey.encode(i + 2, 0, false), value);
    }
    batch.publish();
    commit();
  }

  private void commit() {
    DemandingCommit.onThisThread(backend).run();
  }

  /// Opens the store as a member does, and checks the TTL of each key's lease.
  private LeaseStore assertKeysExpire(int keys) {
    LeaseStore leases = new LeaseStore(2);
    try (ReadView view = backend.read()) {
      leases.load(view);
    }
    KvStore.Options options = new KvStore.Options(1_000, 0, () -> 0, () -> {});
    try (KvStore kv = KvStore.open(backend, leases, (_, _) -> {}, options)) {
      assertEquals(keys + 1, kv.revision());
    }
    for (int i = 0; i < keys; i++) {
      long lease = leases.leaseOf(key(i));
      long ttl = lease == 0 ? 0 : Objects.requireNonNull(leases.keySummary(lease)).ttlSeconds();
      assertEquals(ttlOfKey(i), ttl, "key " + i);
    }
    return leases;
  }

  private void assertExpiring(int keys) {
    LeaseStore leases = assertKeysExpire(keys);
    for (long old : LEASES) {
      assertFalse(leases.exists(old));
    }
    leases
        .all()
        .forEach(lease -> assertEquals(lease.ttlSeconds(), lease.remainingOrFullTtlSeconds()));
  }

  @Test
  void allKeysMoveToLeasesThatNobodyKnows() {
    int keys = 3_000;
    fill(keys);
    InheritedLeases.expire(backend, this::commit);
    assertExpiring(keys);
  }

  @Test
  void theWorkMayBeRepeatedAfterACrash() {
    int keys = 12;
    int commits = countCommits(keys);
    assertTrue(commits >= 3, "commits: " + commits);
    for (int crashAt = 1; crashAt <= commits; crashAt++) {
      fill(keys);
      AtomicInteger left = new AtomicInteger(crashAt);
      Runnable crashing =
          () -> {
            commit();
            if (left.decrementAndGet() == 0) {
              throw new CancellationException();
            }
          };
      assertThrows(CancellationException.class, () -> InheritedLeases.expire(backend, crashing));
      backend = backend.reopen(OPTIONS);
      var _ = assertKeysExpire(keys);
      InheritedLeases.expire(backend, this::commit);
      assertExpiring(keys);
    }
  }

  private int countCommits(int keys) {
    fill(keys);
    AtomicInteger commits = new AtomicInteger();
    InheritedLeases.expire(
        backend,
        () -> {
          commit();
          commits.incrementAndGet();
        });
    return commits.get();
  }
}
