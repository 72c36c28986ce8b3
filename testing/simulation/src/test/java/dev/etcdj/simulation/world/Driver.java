package dev.etcdj.simulation.world;

import dev.etcdj.core.agent.Agent;
import java.util.function.BooleanSupplier;

/// Stands for the thread of one agent: runs it some time after it is woken, again while it works,
/// and when it said it would be due. How long each of these takes is the scheduler's choice, so
/// agents of one member overtake each other in any order. `SchedulerContractTest` holds it to
/// `AgentRunner`.
final class Driver {
  private static final int MAX_INVOKER_TURNS = 4;

  /// The process in which an agent runs.
  interface Host {
    /// How long the agent's thread is still paused or blocked; 0 if it can run.
    long blockedNanos();

    void failed(Throwable cause);

    void stepped(boolean worked);
  }

  private record MemberHost(Member member, String agent) implements Host {
    @Override
    public long blockedNanos() {
      return Math.max(member.pauseLeftNanos(), member.mayRun(agent) ? 0 : 1_000_000);
    }

    @Override
    public void failed(Throwable cause) {
      member.failed(cause);
    }

    @Override
    public void stepped(boolean worked) {
      member.stepped(agent, worked);
    }
  }

  private final Timeline time;
  private final LocalClock clock;
  private final Host host;
  private final Agent agent;
  private final Pace pace;
  private Timeline.Moment next;
  private long nextAt = Long.MAX_VALUE;
  private boolean ended;

  /// Whether the thread is parked, so that another one may do its work.
  private boolean sleeps;

  /// Whether a wake-up has come since the last turn began.
  private boolean woken;

  Driver(Member member, Agent agent, Pace pace) {
    this(member.world().time(), member.clock(), new MemberHost(member, agent.name()), agent, pace);
  }

  Driver(Timeline time, LocalClock clock, Host host, Agent agent, Pace pace) {
    this.time = time;
    this.clock = clock;
    this.host = host;
    this.agent = agent;
    this.pace = pace;
  }

  String name() {
    return agent.name();
  }

  /// Wakes the agent: it has work.
  void wake() {
    sleeps = false;
    woken = true;
    schedule(pace.wakeNanos());
  }

  /// Does a few short turns inside the caller if the agent sleeps, and wakes it otherwise.
  void invoke() {
    if (!sleeps) {
      wake();
      return;
    }
    boolean more = true;
    for (int turn = 0; more && turn < MAX_INVOKER_TURNS && mayBorrow(); turn++) {
      more = turn(agent::doShortWork) || woken;
    }
    if (more) {
      wake();
    } else {
      sleep();
    }
  }

  private boolean mayBorrow() {
    return !ended && host.blockedNanos() == 0 && !agent.isNextIterationLong();
  }

  private void schedule(long delayNanos) {
    long at = time.now() + delayNanos;
    if (ended || at >= nextAt) {
      return;
    }
    if (next != null) {
      next.cancel();
    }
    nextAt = at;
    next = time.after(delayNanos, this::run);
  }

  /// Stops the agent for good.
  void end() {
    ended = true;
    if (next != null) {
      next.cancel();
    }
  }

  private void run() {
    next = null;
    nextAt = Long.MAX_VALUE;
    long blocked = host.blockedNanos();
    if (blocked > 0) {
      schedule(blocked + pace.wakeNanos());
    } else if (turn(agent::doWork)) {
      schedule(pace.stepNanos());
    } else {
      sleep();
    }
  }

  private boolean turn(BooleanSupplier work) {
    sleeps = false;
    woken = false;
    boolean worked = false;
    boolean threw = false;
    try {
      worked = work.getAsBoolean();
    } catch (RuntimeException | Error failure) {
      threw = true;
      host.failed(failure);
    }
    // An agent that this one invoked may have ended the process.
    if (!ended) {
      host.stepped(worked);
    }
    if (threw) {
      end();
    }
    return worked;
  }

  private void sleep() {
    if (ended) {
      return;
    }
    long due = agent.nanosUntilDue();
    sleeps = !woken && due > 0;
    if (due != Long.MAX_VALUE) {
      schedule(Math.max(1, clock.toWorld(due)) + pace.wakeNanos());
    }
  }
}
