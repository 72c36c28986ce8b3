package dev.etcdj.server.api.service;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.admission.Flow;
import dev.etcdj.server.admission.ResponseMemory;
import dev.etcdj.server.admission.Waiter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/// Guarantees the turns and the memory bound of big reads, with an executor that the test drives.
class BigReadsTest {
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final List<String> order = new ArrayList<>();
  private long nanos;
  private final ResponseMemory memory = new ResponseMemory(100, () -> nanos);
  private final BigReads reads = new BigReads(new BigReads.Limits(10, 1_000), memory, tasks::add);
  private static final int READ_SECONDS = (int) (ResponseMemory.READ_TIME_NANOS / 1_000_000_000L);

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
    reads.submit(call, read, () -> new Sized(0));
    return call;
  }

  private void runAll() {
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      task.run();
    }
  }

  @Test
  void connectionsTakeTurns() {
    for (int i = 1; i <= 4; i++) {
      var _ = submit("greedy" + i, 1, 1);
    }
    var _ = submit("modest", 2, 1);
    var _ = submit("other", 3, 1);
    assertEquals(3, tasks.size(), "one for each connection");
    runAll();
    assertEquals(List.of("greedy1", "modest", "other", "greedy2", "greedy3", "greedy4"), order);
    assertEquals(0, memory.waiting());
  }

  @Test
  void flowsOnOneConnectionTakeTurnsAndTheLongestQueueIsRefused() {
    List<RecordingCall<RangeRequest>> calls = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      String key = i < 11 ? "/lister/" + i + "/" : "/quiet/";
      var call = new RecordingCall<>(1, RangeRequest.getDefaultInstance(), sent);
      call.flow = Flow.of("", ByteString.copyFromUtf8(key));
      reads.submit(
          call,
          send -> {
            order.add(key);
            send.accept(new Sized(1));
          },
          () -> new Sized(0));
      calls.add(call);
    }
    assertEquals(List.of("etcdserver: too many requests"), calls.get(10).errors);
    runAll();
    assertEquals(List.of("/lister/0/", "/quiet/"), order.subList(0, 2));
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
    assertEquals(List.of("a", "b", "b", "c"), order);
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
    var stuck = submit("stuck", 1, 25);
    var _ = submit("behind it", 1, 25);
    for (int i = 0; i < 5; i++) {
      var other = submit("other", 2, 25);
      runAll();
      other.end();
    }
    assertEquals(6, sent.size());
    pass(10 * READ_SECONDS);
    assertEquals(List.of(), stuck.errors, "nobody needs its room");
    stuck.end();
    runAll();
    assertEquals("behind it", order.getLast());
  }

  @Test
  void anUnreadAnswerMakesRoomWhenItsTimeIsOver() {
    var oldest = submit("a", 1, 40);
    var younger = submit("b", 2, 40);
    runAll();
    var _ = submit("c", 3, 40);
    pass(READ_SECONDS);
    assertEquals(2, sent.size());
    pass(3);
    assertEquals(3, sent.size());
    assertEquals(List.of("disconnected"), oldest.errors);
    assertEquals(List.of(), younger.errors);
  }

  @Test
  void aResponseInPiecesKeepsItsMemoryOnlyWhileItMoves() {
    var streamed = new RecordingCall<>(1, RangeRequest.getDefaultInstance(), sent);
    ResponseMemory.Reservation held =
        memory.newReservation(1, () -> Flow.NONE, streamed::disconnect, new IdleWaiter());
    streamed.onClose(held::release);
    assertEquals(true, held.reserve(25, 0));
    Runnable progress = held.sendingInPieces(1L << 30);
    var _ = submit("waits", 2, 100);
    for (int i = 0; i < 3; i++) {
      pass(READ_SECONDS);
      progress.run();
    }
    assertEquals(List.of(), streamed.errors);
    pass(READ_SECONDS + 1);
    assertEquals(List.of("disconnected"), streamed.errors);
    assertEquals(1, sent.size());
  }

  private static final class IdleWaiter implements Waiter {
    @Override
    public void granted() {}

    @Override
    public void failed(EtcdException why) {}
  }

  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      nanos += 1_000_000_000L;
      memory.sweep();
      runAll();
    }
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
  void atTheLimitReadsAreRefused() {
    for (int i = 0; i < 11; i++) {
      var _ = submit("r", 1, 1);
    }
    assertEquals(List.of("etcdserver: too many requests"), submit("late", 1, 1).errors);
    runAll();
    assertEquals(11, order.size());
  }
}
