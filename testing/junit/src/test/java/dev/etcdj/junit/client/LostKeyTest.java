package dev.etcdj.junit.client;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.ByteString;
import dev.etcdj.client.blocking.BlockingMutex;
import dev.etcdj.client.concurrency.LeaseSession;
import dev.etcdj.client.concurrency.Ownership;
import dev.etcdj.client.kv.DeleteRequest;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.lease.KeepAlive;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: a holder is told when its key is gone, and a key that it has released blocks nobody.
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

      etcd.kv().delete(DeleteRequest.of(KeyRange.single(held.key())));
      assertEquals(KeepAlive.End.GONE, session.ended().get());
      assertEquals(1, etcd.kv().get(noLock).count(), "the holder learns of it before the expiry");
    }
  }
}
