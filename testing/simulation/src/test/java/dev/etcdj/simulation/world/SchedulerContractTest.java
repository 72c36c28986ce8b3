package dev.etcdj.simulation.world;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.core.agent.Agent;
import dev.etcdj.core.agent.AgentRunner;
import dev.etcdj.core.agent.Wakeup;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Guarantee: an agent gets the same turns from the simulation's [Driver] as from an [AgentRunner],
/// also when another thread does its work and when a turn throws.
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SchedulerContractTest {
  /// An agent that takes one task a turn, together with what drives it.
  abstract static class Scheduled implements Agent, AutoCloseable {
    final Wakeup wakeup = new Wakeup();
    final Queue<BooleanSupplier> tasks = new ConcurrentLinkedQueue<>();

    /// For each task, whether the agent's `own` thread ran it or a `borrowed` one.
    final List<String> turns = new CopyOnWriteArrayList<>();

    final List<Throwable> failures = new CopyOnWriteArrayList<>();
    volatile boolean isLong;
    volatile long dueNanos = Long.MAX_VALUE;
    volatile Thread own;

    /// Waits until `count` tasks have run and the agent sleeps without a deadline, or has ended.
    abstract void settle(int count);

    @Override
    public abstract void close();

    @Override
    public String name() {
      return "contract";
    }

    @Override
    public boolean doWork() {
      own = Thread.currentThread();
      return turn("own");
    }

    @Override
    public boolean doShortWork() {
      return turn("borrowed");
    }

    private boolean turn(String thread) {
      BooleanSupplier task = tasks.poll();
      return task != null && turns.add(thread) && task.getAsBoolean();
    }

    @Override
    public boolean isNextIterationLong() {
      return isLong;
    }

    @Override
    public long nanosUntilDue() {
      return tasks.isEmpty() ? Long.MAX_VALUE : dueNanos;
    }

    void add(BooleanSupplier... added) {
      tasks.addAll(List.of(added));
    }

    void expect(String... threads) {
      settle(threads.length);
      assertEquals(List.of(threads), turns);
    }
  }

  private static final class Real extends Scheduled {
    private final AgentRunner runner = new AgentRunner(this, failures::add);

    Real() {
      wakeup.connect(runner);
      runner.start();
      settle(0);
    }

    @Override
    void settle(int count) {
      while (turns.size() < count || own == null || (own.isAlive() && !isParked())) {
        Thread.yield();
      }
    }

    private boolean isParked() {
      return own.getState() == Thread.State.WAITING && LockSupport.getBlocker(own) == runner;
    }

    @Override
    public void close() {
      runner.close();
    }
  }

  private static final class Twin extends Scheduled implements Driver.Host {
    private final Timeline time = new Timeline();
    private final Pace pace = new Pace(new SplittableRandom(1), 60, 20, 3);
    private final Driver driver = new Driver(time, new LocalClock(time, 0, 1), this, this, pace);

    Twin() {
      wakeup.connect(driver::wake, driver::invoke);
      driver.wake();
      settle(0);
    }

    @Override
    void settle(int count) {
      while (time.step()) {}
    }

    @Override
    public long blockedNanos() {
      return 0;
    }

    @Override
    public void failed(Throwable cause) {
      failures.add(cause);
    }

    @Override
    public void stepped(boolean worked) {}

    @Override
    public void close() {
      driver.end();
    }
  }

  static List<Scheduled> schedulers() {
    return List.of(new Real(), new Twin());
  }

  @ParameterizedTest
  @MethodSource("schedulers")
  void aWakeUpOrInvocationDuringAnIdleTurnCausesAnotherTurn(Scheduled agent) {
    agent.add(idle(agent.wakeup), idle(agent.wakeup::runInlineOrWake), () -> true, () -> false);
    agent.wakeup.run();
    agent.expect("own", "own", "own", "own");
  }

  @ParameterizedTest
  @MethodSource("schedulers")
  void anInvokerDoesFourTurnsBeforeItReturns(Scheduled agent) {
    agent.add(() -> true, idle(agent.wakeup), () -> true, () -> true, () -> false);
    agent.wakeup.runInlineOrWake();
    assertTrue(agent.turns.size() >= 4);
    agent.expect("borrowed", "borrowed", "borrowed", "borrowed", "own");
  }

  @ParameterizedTest
  @MethodSource("schedulers")
  void aLongTurnIsLeftToTheOwnThread(Scheduled agent) {
    agent.isLong = true;
    agent.add(() -> false);
    agent.wakeup.runInlineOrWake();
    agent.expect("own");
  }

  @ParameterizedTest
  @MethodSource("schedulers")
  void aDeadlineNeedsNoWakeUp(Scheduled agent) {
    agent.add(idle(() -> agent.dueNanos = 1_000_000), () -> false, () -> false);
    agent.wakeup.runInlineOrWake();
    agent.expect("borrowed", "own", "own");
  }

  @ParameterizedTest
  @MethodSource("schedulers")
  void aFailureEndsTheAgent(Scheduled agent) {
    assertEndsAfterFailure(agent, agent.wakeup, "own");
  }

  @ParameterizedTest
  @MethodSource("schedulers")
  void aFailureDoesNotReachTheInvoker(Scheduled agent) {
    assertEndsAfterFailure(agent, agent.wakeup::runInlineOrWake, "borrowed");
  }

  private static void assertEndsAfterFailure(Scheduled agent, Runnable start, String thread) {
    Error error = new OutOfMemoryError("planted");
    agent.add(
        () -> {
          throw error;
        },
        () -> true);
    start.run();
    agent.settle(1);
    agent.wakeup.runInlineOrWake();
    agent.settle(1);
    agent.close();
    agent.expect(thread);
    assertEquals(List.of(error), agent.failures);
  }

  @ParameterizedTest
  @MethodSource("schedulers")
  void aClosedAgentGetsNoTurn(Scheduled agent) {
    agent.close();
    agent.add(() -> true);
    agent.wakeup.runInlineOrWake();
    agent.wakeup.run();
    agent.expect();
  }

  /// The simulation closes a member's files between two turns. So the runner must not close during
  /// one.
  @Test
  void closingWaitsForABorrowedTurn() throws InterruptedException {
    Real agent = new Real();
    Thread closer = Thread.ofPlatform().unstarted(agent::close);
    agent.add(
        idle(
            () -> {
              closer.start();
              while (closer.isAlive() && !waitsForInvoker(agent.own)) {
                Thread.yield();
              }
              assertTrue(closer.isAlive(), "close has returned during a turn");
            }),
        () -> true);
    agent.wakeup.runInlineOrWake();
    closer.join();
    assertEquals(List.of(), agent.failures);
    agent.expect("borrowed");
  }

  private static boolean waitsForInvoker(Thread own) {
    return Arrays.stream(own.getStackTrace())
        .anyMatch(frame -> frame.getMethodName().equals("enter"));
  }

  /// A turn that runs `action` and reports no work.
  private static BooleanSupplier idle(Runnable action) {
    return () -> {
      action.run();
      return false;
    };
  }
}
