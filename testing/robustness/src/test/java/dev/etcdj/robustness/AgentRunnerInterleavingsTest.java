package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.etcdj.core.agent.Agent;
import dev.etcdj.core.agent.AgentRunner;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Test;

/// Guarantee: however `wake`, `invoke` and the agent's own thread interleave, all work gets done
/// and no two threads are in the agent at once.
///
/// Method: Lincheck's model checker chooses the thread switches, the same ones in every run, and
/// prints the interleaving that fails. Work that nobody does shows as a hang. Lincheck lets
/// `park` return spuriously, so a missing `unpark` is left to `AgentRunnerTest`.
@Slow
class AgentRunnerInterleavingsTest {
  private static final int INTERLEAVINGS = Integer.getInteger("interleavings", 1_000);

  private static final class Counter implements Agent {
    final AtomicInteger offered = new AtomicInteger();
    final CountDownLatch done = new CountDownLatch(2);
    private boolean inside;
    private int taken;

    @Override
    public String name() {
      return "counter";
    }

    @Override
    public boolean doWork() {
      if (inside) {
        throw new AssertionError("two threads are in the agent");
      }
      inside = true;
      boolean hasWork = taken < offered.get();
      if (hasWork) {
        taken++;
        done.countDown();
      }
      inside = false;
      return hasWork;
    }
  }

  @Test
  void anInvokerAndAWaker() {
    Lincheck.runConcurrentTest(INTERLEAVINGS, () -> race(AgentRunner::wake));
  }

  @Test
  void twoInvokers() {
    Lincheck.runConcurrentTest(INTERLEAVINGS, () -> race(AgentRunner::runInlineOrWake));
  }

  private static void race(Consumer<AgentRunner> signal) {
    Counter counter = new Counter();
    AtomicReference<Throwable> failure = new AtomicReference<>();
    try (AgentRunner runner = new AgentRunner(counter, failure::set)) {
      Thread other =
          new Thread(
              () -> {
                counter.offered.incrementAndGet();
                signal.accept(runner);
              });
      runner.start();
      other.start();
      counter.offered.incrementAndGet();
      runner.runInlineOrWake();
      other.join();
      counter.done.await();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    assertNull(failure.get());
    assertEquals(2, counter.taken);
  }
}
