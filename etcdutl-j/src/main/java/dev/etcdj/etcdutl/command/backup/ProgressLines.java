package dev.etcdj.etcdutl.command.backup;

import dev.etcdj.proto.text.ByteSizes;
import dev.etcdj.server.backup.archive.BackupProgress;
import java.io.PrintStream;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Prints a line when a step begins, and every two seconds.
public final class ProgressLines implements BackupProgress {
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final PrintStream err;
  private final LongSupplier nanoClock = System::nanoTime;
  private @Nullable Step last;
  private long printedNanos;

  public ProgressLines(PrintStream err) {
    this.err = err;
  }

  @Override
  public void at(Step step, long done, long total) {
    if (step == last && nanoClock.getAsLong() - printedNanos < INTERVAL_NANOS) {
      return;
    }
    last = step;
    printedNanos = nanoClock.getAsLong();
    String sizes = ByteSizes.format(done) + " of ";
    err.print(
        switch (step) {
          case DOWNLOAD -> "downloading a snapshot: " + sizes + ByteSizes.format(total) + "\n";
          case LOAD -> "loading the snapshot: " + sizes + "about " + ByteSizes.format(total) + "\n";
          case REPLAY ->
              "reading the log: revision " + done + (total > 0 ? " of " + total : "") + "\n";
        });
  }
}
