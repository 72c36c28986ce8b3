package dev.etcdj.server.admission.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.core.node.NodeServices;
import dev.etcdj.core.pipeline.CallExecutor;
import dev.etcdj.core.pipeline.CallOrigin;
import dev.etcdj.core.pipeline.Caller;
import dev.etcdj.core.pipeline.RequestObserver;
import dev.etcdj.core.pipeline.StreamLifecycle;
import dev.etcdj.core.pipeline.StreamTransport;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.WriteTxn;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.txn.TxnOp;
import dev.etcdj.mvcc.watch.WatchHub;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchProgressRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.Backlog;
import dev.etcdj.server.admission.Flow;
import dev.etcdj.server.admission.memory.MemoryPool;
import dev.etcdj.server.admission.memory.SizeLimits;
import dev.etcdj.server.api.service.ServiceFixture;
import dev.etcdj.server.api.service.lock.InProcessClient;
import dev.etcdj.server.cluster.reconfig.ChangesFixture;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Guarantee: a watch stream with a backlog sends many events per flush, clients that do not read
/// hold bounded memory, and only waiting for the server counts as backlog. Method: real handlers
/// and a real hub over a transport and an event loop that the test drives step by step.
final class WatchAdmissionTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("pod");
  private static final WatchCreateRequest QUIET =
      WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("quiet")).build();
  private static final int VALUE_BYTES = 1_000;
  private static final int BUFFER_BYTES = 4 << 20;
  private static final long SECOND = 1_000_000_000L;

  private final ServiceFixture fixture = new ServiceFixture();
  private long nowNanos;

  /// What admission has last reported.
  private List<Backlog> backlogs = List.of();

  private final Admission admission =
      new Admission(
          new Admission.Limits(
              new MemoryPool(16 << 20, BUFFER_BYTES), 1_000, 1 << 20, SizeLimits.NONE),
          false,
          new Admission.Load(() -> 0, () -> this.hub.revision(), late -> backlogs = late),
          new Admission.Clock(() -> nowNanos, (_, sample) -> this.samples.add(sample)));
  private final Queue<Runnable> samples = new ArrayDeque<>();
  private final WatchHub hub =
      new WatchHub(
          new WatchHub.Options(1 << 20, 1_000, 2 << 20, 600 * SECOND, 1_000),
          () -> nowNanos,
          _ -> 0,
          () -> {});
  private final KvStore store =
      KvStore.open(
          new MemoryBackend(BackendOptions.of(() -> 0, () -> {})),
          fixture.machine.state.leases(),
          hub,
          new KvStore.Options(1_000, 0, () -> 0, () -> {}));
  private final NodeServices services =
      fixture.nodeServices(
          hub,
          fixture.overloadControl(admission, Long.MAX_VALUE, Runnable::run),
          fixture.authenticator,
          RequestObserver.NONE);
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final Queue<Runnable> afterPoll = new ArrayDeque<>();
  private final Queue<Timer> timers = new ArrayDeque<>();

  private record Timer(long dueNanos, Runnable task) {}

  private final class Client implements StreamTransport, CallOrigin, CallExecutor {
    final StreamLifecycle<WatchRequest> call =
        new StreamLifecycle<>(services.pipeline(), services.watch(), this, this);
    final List<WatchResponse> cancellations = new ArrayList<>();
    final List<String> ending = new ArrayList<>();
    int events;
    int limitBytes;
    long queuedBytes;
    long takenBytes;
    long readPauses;
    int backgroundTasks;
    boolean hasTimers;
    boolean disconnected;

    Client() {
      this(0);
    }

    Client(long startRevision) {
      this(KEY, startRevision);
    }

    Client(ByteString key, long startRevision) {
      this(WatchCreateRequest.newBuilder().setKey(key).setStartRevision(startRevision));
    }

    Client(WatchCreateRequest.Builder create) {
      assertTrue(call.admit());
      call.start();
      call.onRequest(WatchRequest.newBuilder().setCreateRequest(create).build());
      queuedBytes = 0;
    }

    StreamAdmission permit() {
      return (StreamAdmission) call.permit();
    }

    /// Takes all that is queued, and lets the stream take its next turn.
    void read() {
      queuedBytes = 0;
      call.onReady();
      runTasks();
    }

    @Override
    public boolean isReady() {
      return queuedBytes < limitBytes;
    }

    @Override
    public void disconnect() {
      disconnected = true;
    }

    @Override
    public long sendProgress() {
      return takenBytes;
    }

    @Override
    public long readPauses() {
      return readPauses;
    }

    @Override
    public void limitQueuedBytes(int bytes) {
      limitBytes = bytes;
    }

    @Override
    public void send(WireMessage message) {
      queuedBytes += message.serializedSize();
      WatchResponse response = InProcessClient.parse(message, WatchResponse.parser());
      events += response.getEventsCount();
      if (response.getEventsCount() == 0 && !response.getCreated() && !response.getCanceled()) {
        ending.add("revision " + response.getHeader().getRevision());
      }
      if (response.getCanceled()) {
        cancellations.add(response);
      }
    }

    @Override
    public void request(int count) {}

    @Override
    public void sendStatus(@Nullable EtcdException error) {
      ending.add(error == null ? "" : error.text());
    }

    @Override
    public Caller caller() {
      return Caller.ANONYMOUS;
    }

    @Override
    public boolean requiresLeader() {
      return true;
    }

    @Override
    public byte @Nullable [] clientApiVersion() {
      return null;
    }

    @Override
    public Object connection() {
      return this;
    }

    @Override
    public CallExecutor loop() {
      return this;
    }

    @Override
    public void execute(Runnable task) {
      task.run();
    }

    @Override
    public void enqueue(Runnable task) {
      tasks.add(task);
    }

    @Override
    public void enqueueBackground(Runnable task) {
      backgroundTasks++;
      tasks.add(task);
    }

    @Override
    public boolean tryEnqueueAfter(long delayNanos, Runnable task) {
      return hasTimers && timers.add(new Timer(nowNanos + delayNanos, task));
    }

    @Override
    public void enqueueAfterPoll(Runnable task) {
      afterPoll.add(task);
    }
  }

  WatchAdmissionTest() {
    hub.attach(store);
  }

  private void runTasks() {
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
  }

  private void writeBacklog() {
    for (int i = 0; i < 100; i++) {
      write(VALUE_BYTES);
    }
    runTasks();
    assertFalse(isLate());
  }

  private void write(int valueBytes) {
    write(KEY, valueBytes);
  }

  private void write(ByteString key, int valueBytes) {
    ByteString value = ByteString.copyFrom(new byte[valueBytes]);
    WriteTxn write = store.beginWrite();
    var _ = write.put(new TxnOp.Put(key, value, 0, false, false, false));
    write.commit();
  }

  @Test
  void clientsThatDoNotReadShareOneBudgetAndReturnItWhenTheyLeave() {
    List<Client> clients = new ArrayList<>();
    for (int i = 0; i < 500; i++) {
      clients.add(new Client());
    }
    writeBacklog();

    Client last = clients.getLast();
    long ownBytes = last.limitBytes + 2 * VALUE_BYTES;
    long queued = clients.stream().mapToLong(client -> client.queuedBytes).sum();
    assertTrue(clients.getFirst().queuedBytes > ownBytes, "the first uses the budget");
    assertTrue(queued <= BUFFER_BYTES / 8 + clients.size() * ownBytes, queued + " bytes");

    last.read();
    assertTrue(last.queuedBytes >= last.limitBytes, "a reader goes on without the budget");
    assertTrue(last.queuedBytes <= ownBytes);

    clients.subList(0, 499).forEach(client -> client.call.close());
    last.read();
    assertTrue(last.queuedBytes > ownBytes, "the budget is back");
  }

  @Test
  void largeResponsesOfSlowClientsDelayOnlyEachOther() {
    ByteString largeKey = ByteString.copyFromUtf8("large");
    int largeBytes = 900_000;
    List<Client> slow = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      slow.add(new Client(largeKey, 0));
    }
    Client other = new Client();
    write(largeKey, largeBytes);
    runTasks();
    assertTrue(admission.streamMessages().waiting() > 0);

    var progress = WatchProgressRequest.getDefaultInstance();
    other.call.onRequest(WatchRequest.newBuilder().setProgressRequest(progress).build());
    runTasks();
    assertTrue(other.queuedBytes > 0, "progress");
    for (int bytes : List.of(VALUE_BYTES, 100 * VALUE_BYTES)) {
      other.read();
      write(bytes);
      runTasks();
      assertTrue(other.queuedBytes > bytes, "an event of " + bytes + " bytes");
    }

    // No deadlock: until all are served, one of them always has its response.
    while (!slow.isEmpty()) {
      Client served =
          slow.stream().filter(each -> each.queuedBytes > largeBytes).findFirst().orElseThrow();
      slow.remove(served);
      served.read();
    }
    assertEquals(0, admission.streamMessages().usedBytes());
  }

  @Test
  void frozenWatchersOfOneKeyDelayNoEventOfAnother() {
    ByteString config = ByteString.copyFromUtf8("config");
    for (int i = 0; i < 200; i++) {
      var _ = new Client(config, 0);
    }
    Client healthy = new Client();
    write(config, 50_000);
    runTasks();
    assertTrue(admission.streamMessages().waiting() > 100);
    for (int bytes : List.of(5_000, 50_000, 400_000)) {
      write(bytes);
      runTasks();
      assertTrue(healthy.queuedBytes > bytes, "an event of " + bytes + " bytes");
      healthy.read();
    }
  }

  /// Their messages fill both the memory that needs no turn and the queue.
  @Test
  void frozenWatchersOfManyKeysDelayNoSmallerEvent() {
    for (int i = 0; i < 200; i++) {
      ByteString key = ByteString.copyFromUtf8("config" + i);
      var _ = new Client(key, 0);
      write(key, 30_000);
      runTasks();
    }
    assertTrue(admission.streamMessages().waiting() > 0);
    Client healthy = new Client();
    write(10_000);
    runTasks();
    assertEquals(1, healthy.events);
  }

  /// The writes of the other key push every event out of the ring, and no history is ever read.
  @Test
  void aPausedClientKeepsItsEventsWithoutHistoryUpToALimit() {
    Client paused = new Client();
    long idleBytes = admission.pool().callBytes();
    for (int i = 0; i < 400; i++) {
      write(VALUE_BYTES);
      runTasks();
      poll();
    }
    write(ByteString.copyFromUtf8("other"), 2 << 20);
    int sent = paused.events;
    assertTrue(admission.pool().callBytes() > 256 * VALUE_BYTES);
    for (int i = 0; i < 100; i++) {
      paused.read();
    }
    assertEquals(sent + 256, paused.events);
    assertEquals(idleBytes, admission.pool().callBytes());
  }

  @Test
  void historyIsKeptForAClientThatHasRoomOrTakesBytes() {
    Client client = new Client();
    List<String> renewals = new ArrayList<>();
    var watch = (WatchAdmission) client.permit().openWatch(hub, () -> {});
    for (String state : List.of("ready", "full", "slow", "stalled")) {
      client.queuedBytes = state.equals("ready") ? 0 : BUFFER_BYTES;
      client.takenBytes += state.equals("slow") ? 1 : 0;
      watch.runIfReading(() -> renewals.add(state));
      runTasks();
    }
    assertEquals(List.of("ready", "slow"), renewals);
  }

  @Test
  void theClientWithTheMostWatchersPaysForAnothersFirst() {
    var create = WatchCreateRequest.newBuilder().setKey(ByteString.copyFrom(new byte[100_000]));
    WatchRequest large = WatchRequest.newBuilder().setCreateRequest(create).build();
    Client greedy = new Client();
    while (greedy.cancellations.isEmpty()) {
      greedy.call.onRequest(large);
      greedy.read();
    }
    assertTrue(greedy.cancellations.removeFirst().getCreated(), "a create was refused");

    Client modest = new Client();
    modest.call.onRequest(large);
    runTasks();

    assertEquals(List.of(), modest.cancellations);
    assertTrue(greedy.cancellations.getFirst().getCancelReason().contains("limit \"watchers\""));
    assertFalse(greedy.call.hasEnded());
    greedy.call.close();
    modest.call.close();
    assertEquals(0, admission.pool().heldBytes(MemoryPool.Use.CALLS));
  }

  @Test
  void aStreamThatHasPaidCostsItsConnectionOnlyIfItsStatusIsNotRead() {
    Client reading = new Client();
    Client full = new Client();
    full.queuedBytes = BUFFER_BYTES;
    // The first payment is the watcher, and the second the stream.
    for (int i = 0; i < 3; i++) {
      reading.permit().shed(1);
      full.permit().shed(1);
    }
    assertTrue(full.disconnected);
    assertTrue(reading.call.hasEnded());
    assertFalse(reading.disconnected);

    reading.permit().endIfStalled(0);
    reading.permit().endIfStalled(Admission.STALL_NANOS);
    assertTrue(reading.disconnected);
  }

  @Test
  void aStreamThatIsBehindQueuesItsBackgroundTurnAsSoonAsTheClientHasRoom() {
    for (int i = 0; i < 100; i++) {
      write(20 * VALUE_BYTES);
    }
    Client client = new Client(1);
    var _ = hub.doWork();
    runTasks();
    assertTrue(client.queuedBytes >= client.limitBytes, "the client is full");
    var _ = hub.doWork();
    client.backgroundTasks = 0;

    client.queuedBytes = 0;
    client.call.onReady();
    assertEquals(1, client.backgroundTasks);
    assertEquals(0, client.queuedBytes, "nothing is sent in the middle of a flush");

    runTasks();
    assertTrue(client.queuedBytes > VALUE_BYTES);
  }

  @Test
  void streamsThatCatchUpTakeTurnsByFlow() {
    List<String> order = new ArrayList<>();
    Client loop = new Client();
    BackgroundTurns turns = new BackgroundTurns();
    for (String key : List.of("/a/1/k", "/a/2/k", "/a/3/k", "/b/k")) {
      turns.enqueue(loop, Flow.of("", ByteString.copyFromUtf8(key)), () -> order.add(key));
    }
    runTasks();
    assertEquals(List.of("/a/1/k", "/b/k", "/a/2/k", "/a/3/k"), order);
  }

  @Test
  void aFullQueueCountsAsBacklogUntilTheLoopHasPolledItsSockets() {
    var _ = new Client();
    writeBacklog();
    nowNanos += SECOND;
    assertTrue(isLate());

    pollAndWait();
    assertFalse(isLate());
  }

  @Test
  void aLongTurnCountsAsBacklogWhileTheConnectionWritesIt() {
    var _ = new Client();
    write(2 * ClientFullCheck.BYTES_PER_POLL);
    write(VALUE_BYTES);
    runTasks();
    assertFalse(isLate());

    pollAndWait();
    pollAndWait();
    assertTrue(isLate());
    pollAndWait();
    assertFalse(isLate());
  }

  @Test
  void aWindowUpdateThatMayLieBehindUnreadRequestsIsWaitedFor() {
    Client client = new Client();
    writeBacklog();
    for (int polls = 1; polls <= 10; polls++) {
      client.readPauses++;
      pollAndWait();
      assertTrue(isLate());
    }

    pollAndWait();
    assertFalse(isLate());
  }

  @Test
  void aFloodOfRequestsDoesNotHideThatItsClientDoesNotRead() {
    Client client = new Client();
    writeBacklog();
    for (int polls = 0; polls <= ClientFullCheck.MAX_POLLS_BEHIND; polls++) {
      client.readPauses++;
      pollAndWait();
      assertEquals(polls < ClientFullCheck.MAX_POLLS_BEHIND, isLate());
    }

    assertFalse(isLate());
    assertTrue(afterPoll.isEmpty());
  }

  @Test
  void theTimeInWhichTheLoopDidNotRunIsTheServers() {
    new Client().hasTimers = true;
    writeBacklog();

    pollAndWait();
    assertTrue(isLate());
  }

  @Test
  void aStalledClientOfAPunctualLoopNeverCountsAndSoonNeedsNoTimer() {
    new Client().hasTimers = true;
    writeBacklog();
    poll();
    for (Timer timer = timers.poll(); timer != null; timer = timers.poll()) {
      nowNanos = timer.dueNanos();
      assertTrue(nowNanos < 2 * SECOND);
      assertFalse(isLate());
      timer.task().run();
      poll();
    }

    nowNanos += 600 * SECOND;
    assertFalse(isLate());
  }

  @Test
  void onlyAWatchWithProgressNotifyLearnsItsRevisionBeforeItMoves() {
    Client client = new Client(QUIET.toBuilder().setProgressNotify(true));
    Client plain = new Client(QUIET.toBuilder());
    writeBacklog();
    new ChangesFixture(fixture.machine)
        .memberChanges()
        .add(List.of("http://other:2380"), false, _ -> {});
    fixture.machine.run();
    fixture.machine.connections = _ -> 1;
    fixture.machine.logShortage = "full";
    fixture.health.refresh();
    client.permit().endIfMemberSheds();
    plain.permit().endIfMemberSheds();
    assertEquals(
        List.of("revision " + store.revision(), "etcdserver: server stopped"), client.ending);
    assertEquals(List.of("etcdserver: server stopped"), plain.ending);
  }

  @Test
  void onlyAWatchWithProgressNotifyLearnsItsRevisionBeforeItEndsWithoutALeader() {
    Client client = new Client(QUIET.toBuilder().setProgressNotify(true));
    Client plain = new Client(QUIET.toBuilder());
    writeBacklog();
    fixture.raft.follow(0, 2);
    for (int check = 0; check < 3; check++) {
      fixture.machine.advance(SECOND);
    }
    assertEquals(List.of("revision " + store.revision(), "etcdserver: no leader"), client.ending);
    assertEquals(List.of("etcdserver: no leader"), plain.ending);
  }

  /// Takes a sample, and says whether a write of the current revision would stay in the window.
  private boolean isLate() {
    if (samples.isEmpty()) {
      admission.watchBacklog().sweep();
    } else {
      samples.remove().run();
    }
    return backlogs.stream().anyMatch(backlog -> backlog.revision() <= hub.revision());
  }

  private void poll() {
    for (int left = afterPoll.size(); left > 0; left--) {
      afterPoll.remove().run();
    }
  }

  private void pollAndWait() {
    poll();
    nowNanos += SECOND;
  }
}
