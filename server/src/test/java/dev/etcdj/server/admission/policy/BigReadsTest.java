package dev.etcdj.server.admission.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import dev.etcdj.core.pipeline.RecordingCall;
import dev.etcdj.core.statemachine.wire.PagedReplies;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.admission.Flow;
import dev.etcdj.server.admission.MemoryQueue;
import dev.etcdj.server.admission.memory.MemoryPool;
import dev.etcdj.server.api.service.ServiceFixture;
import dev.etcdj.server.integration.TestMember;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/// Guarantees the turns and the memory bound of big reads, with an executor that the test drives.
class BigReadsTest {
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final List<String> order = new ArrayList<>();
  private final MemoryQueue memory =
      new MemoryQueue(new MemoryPool(200, 200), MemoryPool.Use.LARGE_READS, () -> 0);
  private final BigReads reads =
      new BigReads(
          new BigReads.Limits(10, 1_000, null), memory, MemoryQueue.ofSlots(1), tasks::add);

  private final List<WireMessage> sent = new ArrayList<>();

  private record Sized(int serializedSize) implements WireMessage {
    @Override
    public void writeTo(CodedOutputStream out) {}
  }

  private RecordingCall<RangeRequest> submit(String name, int connection, int bytes) {
    return submit(
        connection,
        send -> {
          order.add(name);
          send.accept(new Sized(bytes));
        });
  }

  private RecordingCall<RangeRequest> submit(int connection, BigReads.Read read) {
    RecordingCall<RangeRequest> call =
        new RecordingCall<>(connection, RangeRequest.getDefaultInstance(), sent);
    reads.submit(call, Flow.NONE, read, () -> new PagedReplies.Reply(new Sized(0), List.of()));
    return call;
  }

  private void runAll() {
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      task.run();
    }
  }

  private void occupyAllThreads() {
    for (int i = 0; i < 4; i++) {
      var _ = submit(9, _ -> {});
    }
  }

  @Test
  void connectionsTakeTurns() {
    occupyAllThreads();
    for (int i = 1; i <= 4; i++) {
      var _ = submit("greedy" + i, 1, 1);
    }
    var _ = submit("modest", 2, 1);
    var _ = submit("other", 3, 1);
    assertEquals(4, tasks.size());
    runAll();
    assertEquals(List.of("greedy1", "modest", "other", "greedy2", "greedy3", "greedy4"), order);
    assertEquals(0, memory.waiting());
  }

  @Test
  void flowsOnOneConnectionTakeTurnsAndTheLongestQueueIsRefused() {
    occupyAllThreads();
    List<RecordingCall<RangeRequest>> calls = new ArrayList<>();
    for (int i = 0; i < 11; i++) {
      String key = i < 10 ? "/lister/" + i + "/" : "/quiet/";
      var call = new RecordingCall<>(1, RangeRequest.getDefaultInstance(), sent);
      reads.submit(
          call,
          Flow.of("", ByteString.copyFromUtf8(key)),
          send -> {
            order.add(key);
            send.accept(new Sized(1));
          },
          () -> new PagedReplies.Reply(new Sized(0), List.of()));
      calls.add(call);
    }
    assertEquals(List.of("etcdserver: too many requests"), calls.get(9).errors);
    runAll();
    assertEquals(List.of("/quiet/", "/lister/0/"), order.subList(0, 2));
  }

  @Test
  void anAnswerThatDoesNotFitIsReadAgainBeforeAllOthers() {
    var first = submit("a", 1, 60);
    var second = submit("b", 2, 60);
    runAll();
    var _ = submit("c", 3, 1);
    runAll();
    assertEquals(List.of(new Sized(60)), sent);
    first.end();
    runAll();
    assertEquals(List.of("a", "b", "c", "b", "c"), order);
    assertEquals(3, sent.size());
    // A client that goes away gives back, too; only once.
    second.end();
    second.end();
    var _ = submit("d", 1, 100);
    runAll();
    assertEquals(3, sent.size());
  }

  @Test
  void aConnectionThatReadsNothingHoldsUpOnlyItself() {
    var stuck = submit("stuck", 1, 60);
    var _ = submit("behind it", 1, 25);
    for (int i = 0; i < 5; i++) {
      var other = submit("other", 2, 25);
      runAll();
      other.end();
    }
    assertEquals(6, sent.size());
    stuck.end();
    runAll();
    assertEquals("behind it", order.getLast());
  }

  @Test
  void aClientThatIsGoneIsNeitherReadForNorAnswered() {
    var waiting = submit("a", 1, 60);
    waiting.end();
    runAll();
    assertEquals(List.of(), order);
    List<RecordingCall<RangeRequest>> calls = new ArrayList<>();
    calls.add(
        submit(
            1,
            send -> {
              calls.getFirst().end();
              send.accept(new Sized(1_000));
            }));
    runAll();
    assertEquals(List.of(), sent);
    // And nothing of it is held.
    var _ = submit("b", 1, 60);
    runAll();
    assertEquals(List.of("b"), order);
  }

  @Test
  void aReadThatFailsHoldsNothingUp() {
    var _ =
        submit(
            1,
            _ -> {
              throw RpcError.COMPACTED.exception();
            });
    var _ = submit("b", 1, 60);
    runAll();
    assertEquals(List.of("b"), order);
    assertEquals(1, sent.size());
  }

  @Test
  void anAnswerThatMemoryCannotHoldIsRefused() {
    var call = submit("a", 1, 1_001);
    var _ = submit("b", 1, 1_000);
    runAll();
    assertEquals(List.of("trying to send message larger than max (1001 vs. 1000)"), call.errors);
    assertEquals(1, sent.size());
  }

  @Test
  void aListWaitsForAThreadAndHoldsNoMemoryMeanwhile() throws Exception {
    ServiceFixture member = new ServiceFixture();
    MemoryQueue pieces = member.admission.largeReads();
    MemoryQueue threads = MemoryQueue.ofSlots(1);
    BigReads lists =
        new BigReads(new BigReads.Limits(10, 1_000, null), pieces, threads, Runnable::run);
    RangeQuery query = RangeQuery.of(ByteString.copyFromUtf8("k"), ByteString.EMPTY);
    WireMessage large = new Sized(10 << 20);
    List<WireMessage> responses = new CopyOnWriteArrayList<>();
    List<RecordingCall<RangeRequest>> calls = new ArrayList<>();
    for (int connection = 0; connection < 2; connection++) {
      var call = new RecordingCall<>(connection, RangeRequest.getDefaultInstance(), responses);
      call.canPace = true;
      calls.add(call);
      lists.submit(
          call,
          Flow.NONE,
          send -> send.accept(large),
          () -> new PagedReplies.Reply(large, List.of(member.machine.kv.pageRange(query, 1_000))));
    }
    assertEquals(1, threads.waiting());
    assertTrue(pieces.usedBytes() < 2 * BigReads.PIECE_BYTES);

    calls.getFirst().end();
    TestMember.await(() -> responses.size() == 2);
    calls.getLast().end();
    TestMember.await(() -> threads.usedBytes() + pieces.usedBytes() == 0);
  }

  @Test
  void atTheLimitReadsAreRefused() {
    occupyAllThreads();
    for (int i = 0; i < 10; i++) {
      var _ = submit("r", 1, 1);
    }
    assertEquals(List.of("etcdserver: too many requests"), submit("late", 1, 1).errors);
    runAll();
    assertEquals(10, order.size());
  }
}
