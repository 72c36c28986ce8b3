package dev.etcdj.server.autojoin;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.slf4j.spi.LoggingEventBuilder;

/// Logs advice when it changes, and repeats it while it holds. For the timers' thread.
final class AdviceLog {
  private static final Logger LOG = LoggerFactory.getLogger(AdviceLog.class);

  private final Consumer<Advice> listener;
  private final int roundsPerLine;
  private @Nullable Advice last;
  private int rounds;

  AdviceLog(Consumer<Advice> listener, int roundsPerLine) {
    this.listener = listener;
    this.roundsPerLine = roundsPerLine;
  }

  void give(Level level, String message, Advice advice) {
    rounds = advice.equals(last) ? rounds + 1 : 0;
    last = advice;
    if (rounds % roundsPerLine != 0) {
      return;
    }
    LoggingEventBuilder line =
        LOG.atLevel(level)
            .addKeyValue("reason", advice.reason())
            .addKeyValue("remedy", advice.remedy());
    if (advice.step() == Advice.Step.RECOVER_QUORUM || advice.step() == Advice.Step.SET_ASIDE) {
      line = line.addKeyValue("run-on", advice.members().getFirst());
    }
    line.log("auto-join: " + message);
    listener.accept(advice);
  }

  /// The last advice has ended.
  void clear() {
    last = null;
  }
}
