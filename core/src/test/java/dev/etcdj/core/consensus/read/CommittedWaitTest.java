package dev.etcdj.core.consensus.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.etcdj.core.statemachine.apply.Machine;
import dev.etcdj.proto.status.RpcError;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantees that a wait for the committed entries ends once, and leaves nothing behind (LIM-10).
class CommittedWaitTest {
  private final Machine machine = new Machine().bootstrap();
  private final List<String> outcomes = new ArrayList<>();

  private WeakReference<Runnable> await() {
    Runnable applied = () -> outcomes.add("applied");
    machine.committedWait.await(applied, error -> outcomes.add(error.text()));
    return new WeakReference<>(applied);
  }

  @Test
  void aWaitThatTimesOutIsForgottenWhileNothingIsApplied() {
    machine.raft.committed(100);
    WeakReference<Runnable> callback = await();
    machine.advance(Machine.SECOND);

    System.gc();
    assertNull(callback.get());
    assertEquals(List.of(RpcError.TIMEOUT_WAIT_APPLIED_INDEX.text()), outcomes);
  }

  @Test
  void waitsForOneIndexAllEndWhenItIsApplied() {
    machine.raft.commitEmpty();
    await();
    await();
    assertEquals(List.of(), outcomes);

    machine.run();
    machine.advance(Machine.SECOND);
    assertEquals(List.of("applied", "applied"), outcomes);
  }
}
