package dev.etcdj.simulation.world;

import dev.etcdj.core.pipeline.CallLifecycle;
import dev.etcdj.server.admission.memory.MemoryPool;
import dev.etcdj.simulation.check.Broken;

/// Checks that a member's memory pool is back at its baseline whenever no call is open. The pool
/// itself asserts that it is never negative.
public final class OpenCallCount {
  private final MemoryPool pool;
  private int open;

  OpenCallCount(MemoryPool pool) {
    this.pool = pool;
  }

  public void opened() {
    open++;
  }

  public void close(CallLifecycle<?> call) {
    call.close();
    Broken.unless(
        --open > 0 || pool.callBytes() == 0,
        "closed calls hold no memory",
        () -> pool.callBytes() + " bytes");
  }
}
