package dev.etcdj.core.statemachine.space;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.core.statemachine.apply.ScriptedRaft;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/// Guarantees what a member does when its store has no room: it says so once, with path and bytes,
/// raises NOSPACE, lets nobody add data, and neither loses what is committed nor parks a thread.
/// Over the memory backend with a capacity; LmdbFullTest has the same of a real small disk.
class StoreSpaceTest {
  private static final int BATCH = 8;
  private static final String PATH = "memory";

  private final AtomicLong nanos = new AtomicLong();
  private final AtomicInteger applyWakes = new AtomicInteger();
  private final AtomicLong capacityBytes = new AtomicLong(Long.MAX_VALUE);
  private final MemoryBackend backend =
      new MemoryBackend(
          BackendOptions.of(nanos::get, () -> {}).withCadence(BATCH, 1), capacityBytes::get);
  private final Machine machine =
      new Machine(
              backend, new ScriptedRaft(), (_, _) -> {}, -1, applyWakes::incrementAndGet, () -> {})
          .bootstrap();
  private final StoreSpace space = machine.space;
  private final List<ApplyResult> answers = new ArrayList<>();
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final Logger logger = (Logger) LoggerFactory.getLogger(StoreSpace.class.getPackageName());

  @BeforeEach
  void listen() {
    log.start();
    logger.setLevel(ch.qos.logback.classic.Level.INFO);
    logger.addAppender(log);
  }

  @AfterEach
  void stopListening() {
    logger.detachAppender(log);
    logger.setLevel(null);
  }

  private void put(String key) {
    var request =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFrom(new byte[1_000]))
            .build();
    var _ = machine.proposer.propose(InternalRaftRequest.PUT_FIELD_NUMBER, request, answers::add);
  }

  private void delete(ByteString from, ByteString to) {
    var request = DeleteRangeRequest.newBuilder().setKey(from).setRangeEnd(to).build();
    var _ =
        machine.proposer.propose(
            InternalRaftRequest.DELETE_RANGE_FIELD_NUMBER, request, answers::add);
    machine.run();
  }

  /// With all the work that follows it.
  private void compact(long revision) {
    var request = CompactionRequest.newBuilder().setRevision(revision).build();
    var _ =
        machine.proposer.propose(
            InternalRaftRequest.COMPACTION_FIELD_NUMBER, request, answers::add);
    machine.run();
    while (!machine.kv.compactionIdle().isDone()) {
      commit();
      var _ = machine.kv.doWork();
    }
    while (machine.kv.compactIndexStep()) {}
  }

  /// Lets the backend commit what is due, or try to.
  private void commit() {
    nanos.addAndGet(2_000_000_000L);
    while (backend.nanosUntilDue() == 0 && backend.doWork() && !space.isFull()) {}
  }

  private void fill() {
    commit();
    capacityBytes.set(backend.sizeInUseBytes() + 100);
    put("over");
    machine.run();
    commit();
    assertTrue(space.isFull());
  }

  @Test
  void aFullStoreIsSaidOnceAndRefusesWhatAddsData() {
    assertTrue(space.allows(1));
    space.poll();
    assertNull(space.shortage());
    fill();
    // Before anybody looked: no request is taken only to time out.
    assertFalse(space.allows(1));
    assertTrue(space.allows(0));
    // What is committed is executed and answered all the same.
    assertInstanceOf(ApplyResult.Executed.class, answers.getLast());

    space.poll();
    space.poll();
    machine.run();
    assertEquals(1, log.list.size(), log.list.toString());
    String line = log.list.getFirst().getKeyValuePairs().toString();
    assertTrue(line.contains("the store " + PATH + " has no room"), line);
    assertTrue(line.contains("bytes needed"), line);
    assertTrue(Objects.requireNonNull(space.shortage()).contains(PATH));
    boolean[] answered = new boolean[1];
    space.refuse(1, () -> answered[0] = true);
    machine.run();
    assertTrue(answered[0]);
    // An alarm would stop the whole cluster, and outlast the cause.
    assertFalse(machine.alarms.isActive(ScriptedRaft.SELF, AlarmType.NOSPACE));
  }

  @Test
  void aFullDiskOfTheLogRefusesTheSameAndApplyGoesOn() {
    machine.logShortage = "the disk of /wal is full";
    assertFalse(space.allows(1));
    assertTrue(space.allows(0));
    assertTrue(space.mayApply(), "the store has room");
    space.poll();
    space.poll();
    assertEquals(1, log.list.size(), log.list.toString());
    assertEquals("the WAL has no room: the disk of /wal is full", space.shortage());
    machine.logShortage = null;
    space.poll();
    assertTrue(space.allows(1));
    assertNull(space.shortage());
  }

  /// Keys are held in memory: those of a megabyte each soon take what there is for them.
  @Test
  void anIndexThatUsesUpItsMemoryRaisesTheAlarmAndCompactionMakesRoom() {
    String key = "k".repeat(1_000_000);
    for (int i = 0; i < Machine.INDEX_BYTES >> 20; i++) {
      assertTrue(space.allows(1), i + " keys fit");
      put("k" + i + key);
      machine.run();
    }
    assertFalse(space.allows(1));
    assertTrue(space.allows(0));
    assertFalse(space.isFull(), "the disk has room");
    // Committed nevertheless, as from a member with more memory: executed, and refused in words.
    put(key + "more");
    machine.run();
    assertInstanceOf(ApplyResult.Refused.class, answers.getLast());
    assertTrue(machine.alarms.isActive(ScriptedRaft.SELF, AlarmType.NOSPACE));
    assertTrue(log.list.getFirst().getMessage().contains("compact"), log.list.toString());

    delete(ByteString.copyFromUtf8("k"), ByteString.copyFromUtf8("l"));
    compact(machine.kv.revision());
    assertTrue(space.allows(1), machine.kv.indexBytes() + " bytes");
  }

  @Test
  void withRoomAgainItGoesOn() {
    fill();
    space.poll();
    machine.run();
    capacityBytes.set(Long.MAX_VALUE);
    commit();
    assertFalse(space.isFull());
    assertTrue(space.allows(1));
    space.poll();
    assertNull(space.shortage());
    assertEquals(2, log.list.size());
  }

  /// Little room is no reason to pause: commits go on, and nobody would tell when to go on.
  @Test
  void applyGoesOnWhileTheStoreIsOnlyNearlyFull() {
    commit();
    for (int i = 0; i < BATCH; i++) {
      put("until both are full " + i);
    }
    machine.run();
    capacityBytes.set(backend.sizeInUseBytes());
    assertTrue(space.isFull());
    assertFalse(space.isStuck());
    while (backend.hasRoom()) {
      put("more");
      machine.run();
    }
    assertTrue(space.mayApply());
  }

  /// The memory backend throws where the other would park the apply loop for ever.
  @Test
  void applyPausesWhileNothingFitsAndLosesNothing() {
    fill();
    for (int i = 0; i < 10 * BATCH; i++) {
      put("while full " + i);
    }
    machine.run();
    assertFalse(space.mayApply());
    assertFalse(machine.loop.doWork(), "a paused loop sleeps");
    int applied = answers.size();
    assertTrue(applied < 10 * BATCH, "applied " + applied);

    space.poll();
    capacityBytes.set(Long.MAX_VALUE);
    commit();
    int wakes = applyWakes.get();
    space.poll();
    assertTrue(applyWakes.get() > wakes, "apply is told to look again");
    while (answers.size() < 1 + 10 * BATCH) {
      machine.run();
      commit();
    }
    answers.forEach(answer -> assertInstanceOf(ApplyResult.Executed.class, answer));
  }
}
