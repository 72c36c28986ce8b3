package dev.etcdj.server.transport.dial;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoop;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Connects to the first of several targets that accepts (Happy Eyeballs, RFC 8305).
///
/// Each target has a head start. The next one is dialed when that is over or the target has failed,
/// and the earlier attempts go on. So a target that drops packets costs only its head start, and a
/// slow one can still win. At most one connection stays open.
public final class ConnectRace<T> {
  /// The default `FallbackDelay` of Go's `net.Dialer`.
  private static final long MAX_HEAD_START_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

  private final EventLoop loop;
  private final List<T> targets;
  private final long headStartNanos;
  private final Function<T, CompletableFuture<Channel>> connect;
  private final CompletableFuture<Channel> winner;
  private final List<CompletableFuture<Channel>> attempts = new ArrayList<>();
  private int failures;

  private ConnectRace(
      EventLoop loop,
      List<T> targets,
      long timeoutNanos,
      Function<T, CompletableFuture<Channel>> connect,
      CompletableFuture<Channel> winner) {
    this.loop = loop;
    this.targets = targets;
    this.headStartNanos = Math.min(MAX_HEAD_START_NANOS, timeoutNanos / (2L * targets.size()));
    this.connect = connect;
    this.winner = winner;
  }

  /// Starts a race. Any thread.
  ///
  /// @param targets at least one
  /// @param timeoutNanos how long the caller waits; all targets are dialed in the first half of it
  /// @param connect starts one attempt, which has its own timeout and succeeds on `loop`
  /// @param winner gets the connection on `loop`, or the error of the first target, as in Go.
  ///     Cancelling it cancels all attempts.
  public static <T> void run(
      EventLoop loop,
      List<T> targets,
      long timeoutNanos,
      Function<T, CompletableFuture<Channel>> connect,
      CompletableFuture<Channel> winner) {
    ConnectRace<T> race = new ConnectRace<>(loop, targets, timeoutNanos, connect, winner);
    race.onLoop(() -> race.start(0));
  }

  /// Makes an attempt of Netty's `connect`. Cancelling it closes the channel.
  public static CompletableFuture<Channel> attempt(ChannelFuture connecting) {
    CompletableFuture<Channel> attempt = new CompletableFuture<>();
    connecting.addListener(
        done -> {
          if (done.isSuccess()) {
            TcpKeepAlive.configure(connecting.channel());
            attempt.complete(connecting.channel());
          } else {
            attempt.completeExceptionally(done.cause());
          }
        });
    var _ =
        attempt.whenComplete(
            (_, _) -> {
              if (attempt.isCancelled()) {
                var _ = connecting.channel().close();
              }
            });
    return attempt;
  }

  /// Orders addresses so that IPv4 and IPv6 alternate, because a whole family is often unreachable.
  public static List<InetAddress> alternateFamilies(List<InetAddress> addresses) {
    Class<?> preferred = addresses.getFirst().getClass();
    List<InetAddress> ordered =
        new ArrayList<>(addresses.stream().filter(preferred::isInstance).toList());
    int position = 1;
    for (InetAddress address : addresses) {
      if (!preferred.isInstance(address)) {
        ordered.add(Math.min(position, ordered.size()), address);
        position += 2;
      }
    }
    return ordered;
  }

  private void start(int index) {
    if (winner.isDone() || index != attempts.size() || index == targets.size()) {
      return;
    }
    CompletableFuture<Channel> attempt = connect(targets.get(index));
    attempts.add(attempt);
    if (index + 1 < targets.size()) {
      var _ = loop.schedule(() -> start(index + 1), headStartNanos, TimeUnit.NANOSECONDS);
    }
    var _ = winner.whenComplete((_, _) -> attempt.cancel(false));
    var _ =
        attempt.whenComplete(
            (channel, failure) -> {
              if (failure != null) {
                onLoop(() -> failed(index));
              } else if (!winner.complete(channel)) {
                var _ = channel.close();
              }
            });
  }

  private CompletableFuture<Channel> connect(T target) {
    try {
      return connect.apply(target);
    } catch (RuntimeException invalidAddress) {
      return CompletableFuture.failedFuture(invalidAddress);
    }
  }

  private void failed(int index) {
    if (++failures < targets.size()) {
      start(index + 1);
    } else {
      var _ = attempts.getFirst().whenComplete((_, first) -> winner.completeExceptionally(first));
    }
  }

  private void onLoop(Runnable task) {
    try {
      loop.execute(task);
    } catch (RejectedExecutionException shutDown) {
      winner.completeExceptionally(shutDown);
    }
  }
}
