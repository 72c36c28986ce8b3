package dev.etcdj.junit.client;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import dev.etcdj.client.blocking.BlockingClient;
import dev.etcdj.client.concurrency.LeaseSession;
import dev.etcdj.client.concurrency.Ownership;
import dev.etcdj.client.kv.Compare;
import dev.etcdj.client.kv.DeleteRequest;
import dev.etcdj.client.kv.DeleteResponse;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.OpResponse;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.kv.PutResponse;
import dev.etcdj.client.kv.TxnRequest;
import dev.etcdj.client.kv.TxnResponse;
import dev.etcdj.client.watch.Event;
import dev.etcdj.client.watch.WatchRequest;
import dev.etcdj.client.watch.Watcher;
import dev.etcdj.proto.status.EtcdException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: a namespace sees and changes its own keys only, under their short names.
class NamespaceTest extends ServerUnderTest {
  private static final ByteString A = copyFromUtf8("a");
  private static final List<String> OUTSIDE = List.of("a", "n/", "n0");

  private BlockingClient inside;

  @BeforeEach
  void surround() throws InterruptedException {
    for (String key : OUTSIDE) {
      etcd.kv().put(copyFromUtf8(key), copyFromUtf8("outside"));
    }
    inside = client.namespace(copyFromUtf8("n/")).blocking();
  }

  @Test
  void keysTransactionsAndWatches() throws Exception {
    Watcher watcher = inside.watch(WatchRequest.of(KeyRange.all()).from(1).withPrevKv(true));
    inside.kv().put(A, A);
    assertEquals(List.of("a", "n/", "n/a", "n0"), allKeys(etcd));
    assertEquals(List.of("a"), allKeys(inside));
    assertThrows(EtcdException.class, () -> inside.kv().put(ByteString.EMPTY, A));
    TxnRequest nested =
        new TxnRequest(
            List.of(Compare.key(A, Compare.Relation.EQUAL, new Compare.Value(A))),
            List.of(PutRequest.of(A, A).withPrevKv(true), GetRequest.of(KeyRange.prefix(A))),
            List.of());
    TxnResponse outer = inside.kv().txn(new TxnRequest(List.of(), List.of(nested), List.of()));
    List<OpResponse> inner = ((TxnResponse) outer.responses().getFirst()).responses();
    assertEquals(A, ((PutResponse) inner.get(0)).prevKv().key());
    assertEquals(List.of("a"), keys(((GetResponse) inner.get(1)).kvs()));
    TxnRequest otherwise =
        new TxnRequest(
            List.of(Compare.key(A, Compare.Relation.EQUAL, new Compare.Version(0))),
            List.of(),
            List.of(new DeleteRequest(KeyRange.all(), true)));
    var deleted = (DeleteResponse) inside.kv().txn(otherwise).responses().getFirst();
    assertEquals(List.of("a"), keys(deleted.prevKvs()));
    assertEquals(OUTSIDE, allKeys(etcd));
    List<Event> events = events(watcher, 3);
    assertEquals(List.of("a", "a", "a"), keys(events.stream().map(Event::kv).toList()));
    assertNull(events.getFirst().prevKv());
    assertEquals(A, events.getLast().prevKv().key());
  }

  @Test
  void locksAndTheKeysOfLeases() throws Exception {
    try (LeaseSession here = inside.session(600);
        LeaseSession there = etcd.session(600)) {
      etcd.mutex(there, "m").lock();
      Ownership lock = inside.mutex(here, "m").lock();
      assertEquals(1, etcd.kv().get(copyFromUtf8("n/").concat(lock.key())).count());
      etcd.kv().put(PutRequest.of(copyFromUtf8("foreign"), A).withLease(here.leaseId()));
      assertEquals(List.of(lock.key()), inside.lease().timeToLive(here.leaseId(), true).keys());
    }
  }

  @Test
  void namespacesNestAndMayEndWithTheLastByte() throws Exception {
    ByteString last = ByteString.fromHex("ff");
    BlockingClient nested = client.namespace(copyFromUtf8("n/")).namespace(last).blocking();
    nested.kv().put(A, A);
    assertEquals(1, etcd.kv().get(copyFromUtf8("n/").concat(last).concat(A)).count());
    assertEquals(List.of("a"), allKeys(nested));
  }
}
