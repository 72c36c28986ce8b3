package dev.etcdj.core.agent;

import dev.etcdj.proto.check.Check;
import org.jspecify.annotations.Nullable;

/// Asserts that an agent's state is used only while the agent runs. A check for one fixed thread
/// would not work, because other threads may also run the agent, one at a time
/// ([AgentRunner#invoke]).
public final class AgentGuard {
  private final String violationMessage;

  /// The thread that is running the agent. The field need not be volatile: a thread stores only
  /// itself here and clears the field before it leaves, so it never finds itself here by mistake.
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
