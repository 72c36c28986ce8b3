package dev.etcdj.core.agent;

import dev.etcdj.proto.check.Check;
import org.jspecify.annotations.Nullable;

/// Lets what belongs to an agent assert that it is used inside the agent. That is not a question of
/// a fixed thread: an agent is driven by its own, or by others one at a time
/// ([AgentRunner#invoke]).
public final class AgentGuard {
  private final String wrongThread;

  /// The thread inside. Not volatile, and yet no thread is ever wrong about itself: it alone
  /// writes its own name here, and takes it away before it leaves.
  private @Nullable Thread inside;

  /// @param agent name of the agent, as in `@OwnedBy`
  public AgentGuard(String agent) {
    this.wrongThread = "used outside of " + agent;
  }

  /// The current thread begins a turn of the agent.
  public void enter() {
    inside = Thread.currentThread();
  }

  /// The turn is over.
  public void leave() {
    inside = null;
  }

  /// @throws dev.etcdj.proto.check.InvariantViolation unless the current thread is inside
  public void check() {
    Check.that(inside == Thread.currentThread(), wrongThread);
  }
}
