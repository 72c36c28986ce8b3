package dev.etcdj.simulation.world;

import dev.etcdj.core.pipeline.CallExecutor;
import dev.etcdj.core.pipeline.CallOrigin;
import dev.etcdj.core.pipeline.Caller;

/// An anonymous client on a connection of its own, whose event loop is the simulation's thread.
public final class Origin implements CallOrigin, CallExecutor {
  private final Member member;
  private final int life;
  private final boolean requiresLeader;

  public Origin(Member member, boolean requiresLeader) {
    this.member = member;
    this.life = member.life();
    this.requiresLeader = requiresLeader;
  }

  @Override
  public Caller caller() {
    return Caller.ANONYMOUS;
  }

  @Override
  public boolean requiresLeader() {
    return requiresLeader;
  }

  @Override
  public byte[] clientApiVersion() {
    return null;
  }

  @Override
  public Object connection() {
    return this;
  }

  @Override
  public CallExecutor loop() {
    return this;
  }

  @Override
  public void execute(Runnable task) {
    task.run();
  }

  /// The task is lost when the member ends.
  @Override
  public void enqueue(Runnable task) {
    member
        .world()
        .time()
        .after(
            0,
            () -> {
              if (member.life() == life && member.isUp()) {
                task.run();
              }
            });
  }

  @Override
  public void enqueueBackground(Runnable task) {
    enqueue(task);
  }
}
