package dev.etcdj.simulation.network;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.raft.message.Message;
import dev.etcdj.simulation.world.Timeline;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/// The twin of the peer connections from one member to another. [PeerNetworkContractTest] checks
/// that it does everything that the real ones do.
///
/// A subclass decides when there are faults, and this class decides what they do to a request.
public abstract class Link {
  /// A proxy or the receiver's kernel may hold the bytes of a broken connection this long.
  private static final long MAX_LATE_NANOS = 1_500_000_000L;

  private static final long MAX_SNAPSHOT_NANOS = 400_000_000L;
  private static final byte[] EMPTY = new byte[0];

  private final Timeline time;
  private final RandomGenerator random;
  private final long[] lastArrival = new long[2];

  protected Link(Timeline time, RandomGenerator random) {
    this.time = time;
    this.random = random;
  }

  /// Draws whether the next request reaches the receiver's host.
  protected abstract boolean passes();

  /// Draws whether the next response reaches the sender.
  protected abstract boolean passesBack();

  /// Draws whether the connection breaks during the next request.
  protected abstract boolean breaks();

  /// Draws how long a message takes.
  protected abstract long delayNanos();

  /// Draws how long a call's request or response takes.
  protected long callDelayNanos() {
    return delayNanos();
  }

  /// Whether messages use the streams, which keep their order. POSTs overtake each other.
  protected abstract boolean hasStreams();

  /// Sends a Raft message.
  ///
  /// @param arrive runs at most once, when the message reaches the receiver's host
  /// @param unreachable runs if the sender notices a failure. The message may still arrive.
  public final void send(Message message, Runnable arrive, Runnable unreachable) {
    if (!passes()) {
      if (random.nextBoolean()) {
        unreachable.run();
      }
    } else if (breaks()) {
      unreachable.run();
      arriveLateOrNever(arrive);
    } else {
      long arrival = time.now() + delayNanos();
      if (hasStreams()) {
        int stream =
            message instanceof Message.Append || message instanceof Message.CommitIndex ? 1 : 0;
        arrival = Math.max(arrival, lastArrival[stream] + 1);
        lastArrival[stream] = arrival;
      }
      time.after(arrival - time.now(), arrive);
    }
  }

  private void arriveLateOrNever(Runnable arrive) {
    if (random.nextBoolean()) {
      time.after(random.nextBoolean() ? delayNanos() : random.nextLong(MAX_LATE_NANOS), arrive);
    }
  }

  /// Transfers a snapshot.
  ///
  /// @param arrive returns whether the receiver has taken it
  /// @param report is told once whether the transfer failed, as far as the sender knows
  public final void sendSnapshot(BooleanSupplier arrive, Consumer<Boolean> report) {
    time.after(
        delayNanos() + random.nextLong(MAX_SNAPSHOT_NANOS),
        () -> {
          if (!passes()) {
            report.accept(true);
          } else if (breaks()) {
            report.accept(true);
            arriveLateOrNever(arrive::getAsBoolean);
          } else {
            report.accept(!arrive.getAsBoolean() || !passesBack());
          }
        });
  }

  /// Where the calls to a URL go.
  ///
  /// @param routes gives the handler of a path when a request arrives, or null if nobody listens
  public record Target(Link link, Function<String, PeerCalls.Handler> routes) {}

  /// The calls of one process.
  ///
  /// @param targets by URL
  /// @param callerRuns a process that has exited gets no responses
  public record Calls(Function<String, Target> targets, BooleanSupplier callerRuns, boolean repeats)
      implements PeerCalls {
    public Calls(Function<String, Target> targets, BooleanSupplier callerRuns) {
      this(targets, callerRuns, false);
    }

    @Override
    public PeerCalls repeatable() {
      return new Calls(targets, callerRuns, true);
    }

    @Override
    public void post(
        List<String> urls, String path, byte[] body, long timeoutNanos, ResponseCallback answer) {
      Target target = targets.apply(urls.getFirst());
      boolean[] ended = {false};
      ResponseCallback once =
          (status, response) -> {
            if (!ended[0] && callerRuns.getAsBoolean()) {
              ended[0] = true;
              answer.done(status, response);
            }
          };
      target.link.time.after(timeoutNanos, () -> once.done(0, EMPTY));
      target.link.call(
          back -> {
            PeerCalls.Handler route = target.routes.apply(path);
            if (route == null) {
              back.done(0, EMPTY);
            } else {
              route.serve(body, back);
            }
          },
          repeats,
          once);
    }
  }

  private void call(
      Consumer<PeerCalls.ResponseCallback> serve,
      boolean repeatable,
      PeerCalls.ResponseCallback answer) {
    if (!passes()) {
      return;
    }
    if (breaks()) {
      arriveLateOrNever(() -> serve.accept((_, _) -> {}));
      if (repeatable && random.nextBoolean()) {
        call(serve, true, answer);
      } else {
        time.after(delayNanos(), () -> answer.done(0, EMPTY));
      }
      return;
    }
    PeerCalls.ResponseCallback back =
        (status, response) -> {
          if (passesBack()) {
            time.after(callDelayNanos(), () -> answer.done(status, response));
          }
        };
    time.after(callDelayNanos(), () -> serve.accept(back));
  }
}
