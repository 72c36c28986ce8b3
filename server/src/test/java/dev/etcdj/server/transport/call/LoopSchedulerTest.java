package dev.etcdj.server.transport.call;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.ManualIoEventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.MockTicker;
import io.netty.util.concurrent.Ticker;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Guarantee: no call keeps a loop from the rest of its work. Method: a real event loop, told what
/// to do in an order that only taking turns can change.
final class LoopSchedulerTest {
  private static final long TURN_AND_MORE_NANOS = 2_000_000;

  private final MultiThreadIoEventLoopGroup group =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());

  @AfterEach
  void stop() {
    group.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }

  /// Netty polls its sockets where it runs its timers.
  @Test
  void callsThatNeverEndLeaveTheLoopToItsSockets() {
    MockTicker clock = Ticker.newMockTicker();
    ManualIoEventLoop loop =
        new ManualIoEventLoop(null, Thread.currentThread(), NioIoHandler.newFactory(), clock);
    int[] done = {0};
    loop.execute(
        () ->
            LoopScheduler.current()
                .enqueue(
                    new Runnable() {
                      @Override
                      public void run() {
                        clock.advance(10, TimeUnit.MICROSECONDS);
                        if (++done[0] < 1_000) {
                          LoopScheduler.current().enqueue(this);
                        }
                      }
                    }));
    loop.runNow();
    assertEquals(100, done[0], "the tasks of one millisecond");
    shutDown(loop, clock);
  }

  /// A stopping member closes the client port before the threads that complete requests.
  @Test
  void aTaskForALoopThatHasEndedIsDropped() throws Exception {
    LoopScheduler scheduler = group.next().submit(LoopScheduler::current).get();
    group.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
    List<String> ran = new ArrayList<>();
    scheduler.execute(() -> ran.add("response"));
    assertEquals(List.of(), ran);
  }

  @Test
  void aConnectionWritesUntilTheBackgroundSliceEnds() {
    MockTicker clock = Ticker.newMockTicker();
    ManualIoEventLoop loop =
        new ManualIoEventLoop(null, Thread.currentThread(), NioIoHandler.newFactory(), clock);
    EmbeddedChannel channel = new EmbeddedChannel();
    List<Boolean> writable = new ArrayList<>();
    Runnable write =
        () -> {
          var slices = LoopScheduler.current().newConnection();
          for (int i = 0; i < 3; i++) {
            clock.advance(4, TimeUnit.MILLISECONDS);
            slices.wrote(channel, LoopScheduler.WRITE_SLICE_BYTES);
            writable.add(channel.isWritable());
          }
        };
    loop.execute(() -> LoopScheduler.current().enqueueBackground(write));
    loop.runNow();
    clock.advance(10, TimeUnit.MILLISECONDS);
    loop.runNow();

    assertEquals(List.of(true, true, false), writable);
    channel.finishAndReleaseAll();
    shutDown(loop, clock);
  }

  /// Such as one of a class that cannot be loaded: it must not silence the loop for good.
  @Test
  void anErrorInOneCallLeavesTheOthersTheirLoop() throws Exception {
    CompletableFuture<LoopScheduler> started = new CompletableFuture<>();
    group.execute(() -> started.complete(LoopScheduler.current()));
    LoopScheduler loop = started.get(30, TimeUnit.SECONDS);
    CompletableFuture<String> next = new CompletableFuture<>();
    loop.enqueue(
        () -> {
          loop.enqueue(() -> next.complete("served"));
          throw new LinkageError("as a test wants it");
        });
    assertEquals("served", next.get(30, TimeUnit.SECONDS));
    CompletableFuture<String> later = new CompletableFuture<>();
    loop.enqueue(() -> later.complete("served"));
    assertEquals("served", later.get(30, TimeUnit.SECONDS));
  }

  /// In an overload the sockets always have something, and answers would wait for ever behind them.
  @Test
  void whatWaitedForTheSocketsGetsAsLongAsTheyHad() {
    MockTicker clock = Ticker.newMockTicker();
    ManualIoEventLoop loop =
        new ManualIoEventLoop(null, Thread.currentThread(), NioIoHandler.newFactory(), clock);
    int[] done = {0};
    loop.execute(
        () -> {
          LoopScheduler calls = LoopScheduler.current();
          for (int i = 0; i < 5_000; i++) {
            calls.enqueue(
                () -> {
                  done[0]++;
                  clock.advance(100, TimeUnit.MICROSECONDS);
                });
          }
        });
    loop.runNow();
    assertEquals(12, done[0], "the first turn is short");
    for (int socketMillis : new int[] {40, 60}) {
      int before = done[0];
      clock.advance(socketMillis, TimeUnit.MILLISECONDS);
      loop.runNow();
      assertEquals(10 * socketMillis, done[0] - before, 20);
    }
    shutDown(loop, clock);
  }

  @Test
  void backgroundTasksGetAllOfAnIdleLoopAndHalfOfABusyOne() {
    MockTicker clock = Ticker.newMockTicker();
    ManualIoEventLoop loop =
        new ManualIoEventLoop(null, Thread.currentThread(), NioIoHandler.newFactory(), clock);
    int[] done = {0};
    loop.execute(
        () -> {
          LoopScheduler calls = LoopScheduler.current();
          calls.enqueueBackground(
              new Runnable() {
                @Override
                public void run() {
                  clock.advance(100, TimeUnit.MICROSECONDS);
                  if (++done[0] < 1_000) {
                    calls.enqueueBackground(this);
                  }
                }
              });
        });
    loop.runNow();
    for (int turn = 1; turn <= 10; turn++) {
      clock.advance(1, TimeUnit.NANOSECONDS);
      loop.runNow();
      assertEquals(2 * turn, done[0], "an idle loop runs a slice in every turn");
    }
    clock.advance(10, TimeUnit.MILLISECONDS);
    loop.runNow();
    assertEquals(20 + 100, done[0], "10 ms of other work are followed by a slice of 10 ms");
    shutDown(loop, clock);
  }

  /// A connection that has used up its turn becomes writable again by a timer and then a task.
  @Test
  void aTaskAfterThePollFollowsWhatEarlierTimersHaveQueued() throws Exception {
    List<String> order = new ArrayList<>();
    CompletableFuture<List<String>> done = new CompletableFuture<>();
    group.execute(
        () -> {
          Runnable writable = () -> order.add("writable");
          var _ = group.schedule(() -> group.execute(writable), 0, TimeUnit.SECONDS);
          LoopScheduler.current().enqueueAfterPoll(() -> done.complete(List.copyOf(order)));
        });
    assertEquals(List.of("writable"), done.get(30, TimeUnit.SECONDS));
  }

  private static void shutDown(ManualIoEventLoop loop, MockTicker clock) {
    loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    for (int i = 0; i < 1_000 && !loop.isTerminated(); i++) {
      clock.advance(1, TimeUnit.SECONDS);
      loop.runNow();
    }
    assertTrue(loop.isTerminated());
  }

  @Test
  void backgroundTasksLetOthersGoFirst() {
    MockTicker clock = Ticker.newMockTicker();
    ManualIoEventLoop loop =
        new ManualIoEventLoop(null, Thread.currentThread(), NioIoHandler.newFactory(), clock);
    List<String> order = new ArrayList<>();
    loop.execute(
        () -> {
          LoopScheduler calls = LoopScheduler.current();
          calls.enqueueBackground(
              () -> {
                order.add("background 1");
                calls.enqueue(() -> order.add("call"));
                clock.advance(TURN_AND_MORE_NANOS, TimeUnit.NANOSECONDS);
              });
          calls.enqueueBackground(() -> order.add("background 2"));
        });
    loop.runNow();
    for (int turn = 1; turn <= 2; turn++) {
      clock.advance(1, TimeUnit.NANOSECONDS);
      loop.runNow();
    }
    assertEquals(List.of("background 1", "call", "background 2"), order);
    shutDown(loop, clock);
  }

  @Test
  void aBackgroundTaskMayQueueItselfAgain() throws Exception {
    CompletableFuture<Integer> done = new CompletableFuture<>();
    group.execute(
        () -> {
          LoopScheduler loop = LoopScheduler.current();
          int[] left = {1_000};
          loop.enqueueBackground(
              new Runnable() {
                @Override
                public void run() {
                  if (--left[0] > 0) {
                    loop.enqueueBackground(this);
                  } else {
                    done.complete(left[0]);
                  }
                }
              });
        });
    assertEquals(0, done.get(30, TimeUnit.SECONDS));
  }
}
