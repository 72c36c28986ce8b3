package dev.etcdj.core.agent;

import dev.etcdj.proto.check.Check;
import org.jspecify.annotations.Nullable;

/// Asserts that an agent's state is used only by the thread that is currently running the agent.
/// Comparing with one fixed thread would not work, because other threads may also run the agent
/// inline, one at a time. See [AgentRunner#runInlineOrWake].
public final class AgentGuard {
  private final String violationMessage;

  /// The thread that is running the agent, or null. The field need not be volatile. A thread writes
  /// only itself to the field, and clears the field when its iteration ends. So a thread that is
  /// not running the agent may read a stale value, but never reads itself.
  private @Nullable Thread owner;

  /// @param agent the name of the agent, as in `@OwnedBy`
  public AgentGuard(String agent) {
    this.violationMessage = "used outside of " + agent;
  }

  /// Records that the current thread starts an iteration of the agent.
  public void enter() {
    owner = Thread.currentThread();
  }

  /// Records that the iteration has ended.
  public void leave() {
    owner = null;
  }

  /// @throws dev.etcdj.proto.check.InvariantViolation if the current thread is not running the
  ///     agent
  public void check() {
    Check.that(owner == Thread.currentThread(), violationMessage);
  }
}
