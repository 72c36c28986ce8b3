package dev.etcdj.core.pipeline;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.WriteTxn;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.txn.TxnOp;
import dev.etcdj.mvcc.watch.WatchHub;
import dev.etcdj.mvcc.watch.WatchMessage;
import dev.etcdj.mvcc.watch.WatchSpec;
import dev.etcdj.mvcc.watch.WatchStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Guarantee: a stream that requests progress learns each revision that its client reads, after the
/// events up to it (WATCH-70), and other streams see nothing new. Method: a real store and hub, and
/// an event loop whose timers the test runs.
final class ProgressAfterReadsTest {
  private static final Object CONNECTION = new Object();

  private long nowNanos;
  private boolean hasPeers;
  private final Queue<Runnable> timers = new ArrayDeque<>();

  /// Revisions that readers see, and that have yet to reach the hub.
  private final Queue<Runnable> commits = new ArrayDeque<>();

  private final WatchHub hub =
      new WatchHub(
          new WatchHub.Options(1 << 20, 1_000, 2 << 20, Long.MAX_VALUE / 4, 1_000),
          () -> nowNanos,
          _ -> 0,
          () -> {});
  private final KvStore store =
      KvStore.open(
          new MemoryBackend(BackendOptions.of(() -> 0, () -> {})),
          new Machine().state.leases(),
          (revision, events) -> commits.add(() -> hub.committed(revision, events)),
          new KvStore.Options(1_000, 0, () -> 0, () -> {}));
  private ProgressAfterReads reads = gate(true);

  ProgressAfterReadsTest() {
    hub.attach(store);
  }

  private ProgressAfterReads gate(boolean enabled) {
    return new ProgressAfterReads(enabled, () -> hasPeers, () -> nowNanos);
  }

  /// Watches the key "a". Like a handler, it polls only after it was woken.
  private final class Client implements CallExecutor {
    final WatchStream stream = hub.openStream(this::wake);
    final ProgressAfterReads.StreamProgress progress = reads.open(CONNECTION, this, stream);
    private boolean woken;

    Client(long startRevision) {
      this(startRevision, true);
    }

    Client(long startRevision, boolean progressNotify) {
      watch(startRevision, progressNotify);
    }

    void watch(long startRevision, boolean progressNotify) {
      ByteString key = ByteString.copyFromUtf8("a");
      stream.create(
          new WatchSpec(
              key, ByteString.EMPTY, startRevision, 0, false, progressNotify, false, false, false));
      wake();
    }

    private void wake() {
      woken = true;
    }

    String request() {
      progress.request();
      wake();
      return received();
    }

    String received() {
      List<String> all = new ArrayList<>();
      while (woken) {
        woken = false;
        for (WatchMessage next = stream.poll(); next != null; next = stream.poll()) {
          if (next instanceof WatchMessage.Events events) {
            all.add("events " + events.revision());
          } else if (next instanceof WatchMessage.Progress notification) {
            String to = notification.watchId() < 0 ? "" : " to " + notification.watchId();
            all.add("progress " + notification.revision() + to);
          }
        }
      }
      return String.join(", ", all);
    }

    @Override
    public void execute(Runnable task) {
      task.run();
    }

    @Override
    public void enqueue(Runnable task) {
      timers.add(task);
    }

    @Override
    public void enqueueBackground(Runnable task) {
      timers.add(task);
    }

    @Override
    public boolean tryEnqueueAfter(long delayNanos, Runnable task) {
      return timers.add(task);
    }
  }

  private Client subscribed() {
    Client client = new Client(0);
    assertEquals("progress " + store.revision(), client.request());
    return client;
  }

  private void putInStore(String key) {
    ByteString bytes = ByteString.copyFromUtf8(key);
    WriteTxn write = store.beginWrite();
    var _ = write.put(new TxnOp.Put(bytes, bytes, 0, false, false, false));
    write.commit();
  }

  private void put(String key) {
    putInStore(key);
    commits.remove().run();
  }

  private void putAndRead(String key) {
    put(key);
    reads.afterRead(CONNECTION);
  }

  @Test
  void readsThatEndTogetherShareOneNotificationBehindTheEvents() {
    Client client = subscribed();
    putAndRead("a");
    putAndRead("b");
    assertEquals("events 2, progress 3 to 0", client.received());

    reads.afterRead(CONNECTION);
    assertEquals("", client.received(), "the revision is not newer");
    assertEquals("progress 3", client.request(), "a request always gets its response");
  }

  @Test
  void otherStreamsAndOtherConnectionsSeeNothing() {
    Client neverAsked = new Client(0);
    Client client = subscribed();
    put("b");
    reads.afterRead(new Object());
    assertEquals("", client.received());

    reads.afterRead(CONNECTION);
    assertEquals("progress 2 to 0", client.received());
    assertEquals("", neverAsked.received());
  }

  @Test
  void withoutTheGateARequestGetsOneResponse() {
    reads = gate(false);
    Client client = subscribed();
    putAndRead("b");
    assertEquals("", client.received());
  }

  @Test
  void aSubscriptionExpiresAndARequestRenewsIt() {
    Client client = subscribed();
    nowNanos += ProgressAfterReads.SUBSCRIPTION_NANOS - 1;
    putAndRead("b");
    assertEquals("progress 2 to 0", client.received());

    nowNanos++;
    putAndRead("b");
    assertEquals("", client.received());

    assertEquals("progress 3", client.request());
    putAndRead("b");
    assertEquals("progress 4 to 0", client.received());
  }

  @Test
  void aRequestDuringACatchUpIsAnsweredAfterIt() {
    put("a");
    put("b");
    Client client = new Client(1);
    assertEquals("", client.request());
    var _ = hub.doWork();
    assertEquals("events 3, progress 3", client.received());
  }

  /// WATCH-74: such a watcher may wait for ever.
  @Test
  void aRequestBeforeTheStartRevisionIsNotKept() {
    Client client = new Client(2);
    assertEquals("", client.request());
    put("a");
    assertEquals("events 2", client.received());
  }

  @Test
  void aRevisionThatWasReadBeforeWatchersHadItIsNotifiedLater() {
    Client client = subscribed();
    putInStore("b");
    reads.afterRead(CONNECTION);
    assertEquals("", client.received());
    commits.remove().run();
    assertEquals("progress 2 to 0", client.received());
  }

  @Test
  void aRequestWaitsForARevisionThatReadersHaveSeen() {
    Client client = subscribed();
    putInStore("b");
    assertEquals("", client.request());
    commits.remove().run();
    assertEquals("progress " + store.revision(), client.received());
  }

  @Test
  void onlyWatchersWithProgressNotifyAreNotifiedWithoutARequest() {
    Client client = new Client(0, false);
    assertEquals("progress 1", client.request());
    putAndRead("b");
    put("a");
    assertEquals("events 3", client.received());
    assertEquals("progress 3", client.request());

    client.watch(0, true);
    putAndRead("b");
    assertEquals("progress 4 to 1", client.received());
  }

  @Test
  void inAClusterEvenTheFirstRequestIsFollowedUpUntilTheNextIsDue() {
    Client client = subscribed();
    assertEquals("progress 1", client.request());
    assertEquals(0, timers.size(), "a single member sees every read");

    hasPeers = true;
    client = new Client(0);
    assertEquals("progress 1", client.request());
    for (int revision = 2; revision <= 5; revision++) {
      put("b");
      timers.remove().run();
      assertEquals("progress " + revision + " to 0", client.received());
    }
    assertEquals(0, timers.size());
  }

  @Test
  void aReadNotifiesTheNewestStreamsThatAreOpen() {
    int limit = ProgressAfterReads.MAX_STREAMS_PER_CONNECTION;
    List<Client> clients = Stream.generate(this::subscribed).limit(limit + 1).toList();
    clients.getLast().progress.close();
    Client newest = subscribed();
    putAndRead("b");

    assertEquals("", clients.get(0).received());
    assertEquals("progress 2 to 0", clients.get(1).received());
    assertEquals("", clients.getLast().received());
    assertEquals("progress 2 to 0", newest.received());
  }
}
