package dev.etcdj.junit.client;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.blocking.BlockingMutex;
import dev.etcdj.client.concurrency.LeaseSession;
import dev.etcdj.client.concurrency.Mutex;
import dev.etcdj.client.concurrency.Ownership;
import dev.etcdj.client.kv.DeleteRequest;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.kv.TxnRequest;
import dev.etcdj.client.lease.KeepAlive;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

/// Guarantee: a holder is told when its key is gone, unless it has deleted the key itself. A key
/// that it has released blocks nobody.
///
/// Method: the test deletes and puts back the keys, as a restore does.
class LostKeyTest extends ServerUnderTest {
  @Test
  void aSessionDeletesAReleasedKeyThatReturnsAndEndsWhenAHeldOneIsGone() throws Exception {
    try (LeaseSession session = etcd.session(5)) {
      Ownership held = etcd.mutex(session, "held").lock();
      BlockingMutex mutex = etcd.mutex(session, "released");
      ByteString released = mutex.lock().key();
      mutex.unlock();
      ByteString noLock = copyFromUtf8("service/" + Long.toHexString(session.leaseId()));
      for (ByteString key : List.of(noLock, released)) {
        etcd.kv().put(PutRequest.of(key, ByteString.EMPTY).withLease(session.leaseId()));
      }
      await(() -> etcd.kv().get(released).count() == 0);
      assertEquals(List.of(held.key().toStringUtf8(), noLock.toStringUtf8()), allKeys(etcd));
      assertFalse(session.ended().isDone());

      // This client's own deletion does not run, so it does not excuse the other client's.
      DeleteRequest delete = DeleteRequest.of(KeyRange.single(held.key()));
      etcd.kv().txn(new TxnRequest(List.of(held.held()), List.of(), List.of(delete)));
      try (Client other = Client.open(config)) {
        other.blocking().kv().delete(delete);
      }
      assertEquals(KeepAlive.End.GONE, session.ended().get());
      assertEquals(1, etcd.kv().get(noLock).count(), "the holder learns of it before the expiry");
    }
  }

  @Test
  void aHolderThatDeletesItsOwnKeyHasUnlocked() throws Exception {
    try (LeaseSession session = etcd.session(5);
        LeaseSession rival = etcd.session(60)) {
      Ownership kept = etcd.mutex(session, "kept").lock();
      Ownership committed = etcd.mutex(session, "committed").lock();
      DeleteRequest delete = DeleteRequest.of(KeyRange.single(committed.key()));
      etcd.kv().txn(new TxnRequest(List.of(committed.held()), List.of(delete), List.of()));

      etcd.mutex(session, "again").lock();
      etcd.kv().delete(DeleteRequest.of(KeyRange.prefix(copyFromUtf8("again/"))));
      etcd.mutex(rival, "again").lock();
      CompletableFuture<Ownership> again = new Mutex(session, "again").lock();

      // The session looks for its keys every second.
      assertThrows(TimeoutException.class, () -> session.ended().get(2_500, TimeUnit.MILLISECONDS));
      etcd.mutex(rival, "again").unlock();
      assertEquals(
          List.of(again.get().key().toStringUtf8(), kept.key().toStringUtf8()), allKeys(etcd));
    }
  }
}
