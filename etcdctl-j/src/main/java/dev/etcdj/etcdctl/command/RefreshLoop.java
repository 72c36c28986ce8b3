package dev.etcdj.etcdctl.command;

import dev.etcdj.etcdctl.console.Screen;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Reads a view at each interval and shows it, until the user interrupts the command.
/// Thread: that of the command.
final class RefreshLoop<V> {
  /// How soon a key or another size of the window has its effect.
  private static final Duration KEY_WAIT = Duration.ofMillis(100);

  private final Session session;
  private final Duration interval;
  private final Supplier<V> read;
  private long readNanos = System.nanoTime();

  /// The first view is read one interval from now.
  RefreshLoop(Session session, Duration interval, Supplier<V> read) {
    this.session = session;
    this.interval = interval;
    this.read = read;
  }

  /// Prints one view below the other.
  ///
  /// @param count 0 for no limit
  void print(long count, Consumer<V> print) {
    CompletableFuture<Void> interrupted = session.console().interruption().expect();
    for (long views = 0; count == 0 || views < count; views++) {
      if (!pause(interrupted, interval.minusNanos(System.nanoTime() - readNanos))) {
        return;
      }
      CompletableFuture<V> coming = start();
      session.await(CompletableFuture.anyOf(coming, interrupted));
      if (!coming.isDone()) {
        return;
      }
      print.accept(coming.join());
      if (!session.console().delivers()) {
        return;
      }
    }
  }

  /// Replaces the view on `screen`.
  ///
  /// @param lines formats a view for a number of columns
  void show(Screen screen, V first, BiFunction<V, Integer, List<String>> lines) {
    CompletableFuture<Void> interrupted = session.console().interruption().expect();
    V shown = first;
    @Nullable CompletableFuture<V> coming = null;
    int columns = 0;
    int rows = 0;
    while (!interrupted.isDone()) {
      boolean changed = screen.columns() != columns || screen.rows() != rows;
      if (coming == null) {
        if (System.nanoTime() - readNanos >= interval.toNanos()) {
          coming = start();
        }
      } else if (coming.isDone()) {
        shown = coming.join();
        coming = null;
        changed = true;
      }
      if (changed) {
        columns = screen.columns();
        rows = screen.rows();
        screen.show(lines.apply(shown, columns));
      }
      int key = screen.key(KEY_WAIT);
      if (key == 'q' || key == 'Q' || key == Screen.CTRL_C || key == -1) {
        return;
      }
    }
  }

  /// @return whether to go on afterwards
  private static boolean pause(CompletableFuture<Void> interrupted, Duration length) {
    try {
      interrupted.get(Math.max(0, length.toNanos()), TimeUnit.NANOSECONDS);
      return false;
    } catch (TimeoutException e) {
      return true;
    } catch (InterruptedException | ExecutionException e) {
      return false;
    }
  }

  /// Reads on another thread, so that keys work while a member does not respond.
  private CompletableFuture<V> start() {
    readNanos = System.nanoTime();
    return CompletableFuture.supplyAsync(read, Thread::startVirtualThread);
  }
}
