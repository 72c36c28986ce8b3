package dev.etcdj.junit.client;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertThrowsExactly;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.client.blocking.BlockingElection;
import dev.etcdj.client.blocking.BlockingMutex;
import dev.etcdj.client.concurrency.Election;
import dev.etcdj.client.concurrency.LeaderWatch;
import dev.etcdj.client.concurrency.LeaseSession;
import dev.etcdj.client.concurrency.Mutex;
import dev.etcdj.client.concurrency.Ownership;
import dev.etcdj.client.kv.DeleteRequest;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.lease.KeepAlive;
import dev.etcdj.client.transport.Futures;
import dev.etcdj.client.watch.WatchRequest;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.client.watch.Watcher;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import io.grpc.Context;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

/// Guarantee: each API works in its blocking form, and a caller who stops waiting loses nothing and
/// holds nothing.
class BlockingApiTest extends ServerUnderTest {
  private static final ByteString KEY = copyFromUtf8("k");

  @Test
  void compactionIsAnErrorOfReadsAndAResponseOfWatches() throws Exception {
    etcd.kv().put(KEY, KEY);
    long revision = etcd.kv().put(KEY, KEY).header().revision();
    etcd.kv().compact(revision, true);
    GetRequest old = GetRequest.of(KeyRange.all()).withRevision(1);
    EtcdException error = assertThrowsExactly(EtcdException.class, () -> etcd.kv().get(old));
    assertEquals(RpcError.COMPACTED.text(), error.text());
    assertTrue(Arrays.toString(error.getStackTrace()).contains("BlockingApiTest"));
    Watcher watcher = etcd.watch(WatchRequest.of(KeyRange.all()).from(1));
    assertEquals(
        revision,
        assertInstanceOf(WatchResponse.Compacted.class, watcher.take()).compactRevision());
  }

  /// gRPC cancels a call together with the context in which it was started.
  @Test
  void aCallThatAWatchsCallbackStartsDoesNotEndWithTheWatch() throws Exception {
    try (Watcher watcher = etcd.watch(WatchRequest.of(KeyRange.all()).from(1))) {
      var context = watcher.next().thenApply(_ -> Context.current());
      etcd.kv().put(KEY, KEY);
      await(context::isDone);
      assertEquals(Context.current(), context.get());
    }
  }

  @Test
  void aReaderThatStopsWaitingLosesNoEvent() throws Exception {
    try (Watcher watcher =
        etcd.watch(WatchRequest.of(KeyRange.all()).from(1).withBufferedResponses(1))) {
      assertEquals(Optional.empty(), watcher.poll(Duration.ofMillis(1)));
      Thread.currentThread().interrupt();
      assertThrows(InterruptedException.class, watcher::take);
      etcd.kv().put(KEY, KEY);
      await(() -> watcher.nextRevision() == 3);
      restart(); // with the watcher's buffer full
      etcd.kv().get(KEY);
      etcd.kv().put(KEY, KEY);
      assertEquals(2, events(watcher, 1).getFirst().kv().modRevision());
      assertEquals(3, events(watcher, 1).getFirst().kv().modRevision());
    }
  }

  @Test
  void aCallbackThatWouldWaitForItsOwnThreadFails() throws Exception {
    try (Watcher watcher = etcd.watch(WatchRequest.of(KeyRange.all()).from(1))) {
      var checked =
          watcher.next().thenRun(() -> assertThrows(IllegalStateException.class, watcher::take));
      etcd.kv().put(KEY, KEY);
      checked.get();
    }
  }

  @Test
  void aKeepAliveReportsThatItsLeaseIsGone() throws Exception {
    long id = etcd.lease().grant(600).id();
    assertEquals(600, etcd.lease().keepAliveOnce(id).ttlSeconds());
    assertEquals(List.of(id), etcd.lease().list().ids());
    etcd.lease().revoke(id);
    assertEquals(KeepAlive.End.GONE, client.lease().keepAlive(id, _ -> {}).ended().get());
  }

  @Test
  void aWaiterThatGivesUpLeavesTheQueue() throws Exception {
    try (LeaseSession one = etcd.session(600);
        LeaseSession two = etcd.session(600)) {
      Ownership first = etcd.mutex(one, "m").lock();
      BlockingMutex other = etcd.mutex(two, "m");
      assertEquals(Optional.empty(), other.tryLock(Duration.ZERO));
      assertEquals(1, allKeys(etcd).size());
      try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
        Future<Ownership> waiting = threads.submit(other::lock);
        await(() -> allKeys(etcd).size() == 2);
        waiting.cancel(true);
      }
      assertEquals(1, allKeys(etcd).size());
      etcd.mutex(one, "m").unlock();
      assertTrue(other.lock().createRevision() > first.createRevision());
    }
    assertEquals(List.of(), allKeys(etcd));
  }

  @Test
  void aWaiterWhoseKeyHasQueuedUpAgainDoesNotOvertake() throws Exception {
    try (LeaseSession one = etcd.session(600);
        LeaseSession two = etcd.session(600);
        LeaseSession three = etcd.session(600)) {
      etcd.mutex(one, "m").lock();
      var stale = new Mutex(two, "m").lock();
      await(() -> allKeys(etcd).size() == 2);
      etcd.kv()
          .delete(
              DeleteRequest.of(
                  KeyRange.single(copyFromUtf8("m/" + Long.toHexString(two.leaseId())))));
      var rightful = new Mutex(three, "m").lock();
      await(() -> allKeys(etcd).size() == 2);
      var behind = new Mutex(two, "m").lock();
      await(() -> allKeys(etcd).size() == 3);
      etcd.mutex(one, "m").unlock();
      rightful.get();
      assertThrows(EtcdException.class, () -> Futures.await(stale));
      assertFalse(behind.isDone());
    }
  }

  @Test
  void aCallActsOnlyOnItsOwnAcquisition() throws Exception {
    try (LeaseSession one = etcd.session(600);
        LeaseSession two = etcd.session(600)) {
      long token = etcd.mutex(one, "m").tryLock(Duration.ZERO).orElseThrow().createRevision();
      for (int i = 0; i < 10; i++) {
        new Mutex(one, "m").unlock().cancel(false);
        long next = etcd.mutex(one, "m").lock().createRevision();
        assertTrue(next > token);
        token = next;
      }
      var waiting = new Mutex(two, "m").lock();
      assertEquals(Optional.empty(), etcd.mutex(two, "m").tryLock(Duration.ZERO));
      assertEquals(
          token, etcd.mutex(one, "m").tryLock(Duration.ZERO).orElseThrow().createRevision());
      assertEquals(2, allKeys(etcd).size());
      two.end().get();
      assertEquals(
          "mutex: session is expired",
          assertThrows(EtcdException.class, () -> Futures.await(waiting)).text());
    }
  }

  @Test
  void leadershipPassesOn() throws Exception {
    try (LeaseSession one = etcd.session(600);
        LeaseSession two = etcd.session(600);
        LeaderWatch leaders = etcd.leaders("e")) {
      Thread.currentThread().interrupt();
      assertThrows(InterruptedException.class, leaders::take);
      BlockingElection election = etcd.election(one, "e");
      assertEquals(Optional.empty(), election.leader());
      election.campaign(copyFromUtf8("one"));
      assertEquals(copyFromUtf8("one"), leaders.take().kvs().getFirst().value());
      var next = new Election(two, "e").campaign(copyFromUtf8("two"));
      election.resign();
      assertEquals(next.get().key(), election.leader().orElseThrow().key());
      assertEquals(copyFromUtf8("two"), leaders.take().kvs().getFirst().value());
    }
  }

  @Test
  void maintenanceAndMembership() throws Exception {
    long id = etcd.cluster().members(false).members().getFirst().id();
    assertEquals(id, etcd.maintenance().status(endpoint).leader());
    long hash = etcd.maintenance().hashKv(endpoint, 0).hash();
    etcd.kv().put(KEY, ByteString.copyFrom(new byte[200_000]));
    etcd.maintenance().defragment(endpoint);
    assertNotEquals(hash, etcd.maintenance().hashKv(endpoint, 0).hash());
    assertEquals(List.of(), etcd.maintenance().alarms().alarms());
    ByteString.Output out = ByteString.newOutput();
    etcd.maintenance().snapshot(out);
    ByteString backup = out.toByteString();
    int end = backup.size() - 32;
    byte[] digest =
        MessageDigest.getInstance("SHA-256").digest(backup.substring(0, end).toByteArray());
    assertEquals(ByteString.copyFrom(digest), backup.substring(end));
    long learner = etcd.cluster().add(List.of("http://127.0.0.1:1"), true).member().id();
    assertEquals(1, etcd.cluster().remove(learner).members().size());
  }
}
