package dev.etcdj.server.observability.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/// Until it is closed, the server's warnings on the creating thread go to a listener as text, and
/// the server logs nothing.
public final class CapturedWarnings implements AutoCloseable {
  private final Logger server = (Logger) LoggerFactory.getLogger("dev.etcdj");
  private final @Nullable Level level = server.getLevel();
  private final AppenderBase<ILoggingEvent> appender;

  public CapturedWarnings(Consumer<String> listener) {
    Thread owner = Thread.currentThread();
    appender =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            if (Thread.currentThread().equals(owner)
                && event.getLevel().isGreaterOrEqual(Level.WARN)) {
              listener.accept(text(event));
            }
          }
        };
    appender.start();
    server.addAppender(appender);
    server.setLevel(Level.WARN);
    server.setAdditive(false);
  }

  private static String text(ILoggingEvent event) {
    return event.getKeyValuePairs() == null
        ? event.getFormattedMessage()
        : event.getKeyValuePairs().stream()
            .map(pair -> pair.key + ": " + pair.value)
            .collect(Collectors.joining(", ", event.getFormattedMessage() + " (", ")"));
  }

  @Override
  public void close() {
    server.setAdditive(true);
    server.setLevel(level);
    server.detachAppender(appender);
  }
}
