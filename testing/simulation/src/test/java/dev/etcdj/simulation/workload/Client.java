package dev.etcdj.simulation.workload;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.simulation.world.Member;
import dev.etcdj.simulation.world.World;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Function;

/// What every client has: a world, its own random numbers, a number for the trace.
abstract class Client {
  static final long MILLI = 1_000_000L;

  final World world;
  final SplittableRandom random;
  final int number;

  Client(World world, SplittableRandom random, int number) {
    this.world = world;
    this.random = random;
    this.number = number;
  }

  /// Starts the client after a random delay.
  abstract void begin();

  /// Runs `what` after a random delay up to the given one.
  final void within(long nanos, Runnable what) {
    world.time().after(random.nextLong(nanos), what);
  }

  /// Proposes `request` at a member.
  ///
  /// @param refusal what `then` gets when no member could be asked, so that nothing happened
  /// @param reading turns the result into what `then` gets
  /// @param then gets null when the answer does not come
  static <T> void propose(
      World world,
      Member member,
      long patienceNanos,
      T refusal,
      int field,
      MessageLite request,
      Function<ApplyResult, T> reading,
      Consumer<T> then) {
    Call.make(
        world,
        member,
        patienceNanos,
        refusal,
        (at, answer) -> {
          var _ =
              at.machine()
                  .proposer()
                  .propose(field, request, result -> answer.accept(reading.apply(result)));
        },
        then);
  }
}
