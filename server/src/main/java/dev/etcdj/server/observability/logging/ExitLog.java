package dev.etcdj.server.observability.logging;

import org.slf4j.Logger;
import org.slf4j.spi.LoggingEventBuilder;

/// The line that says why a process exits. No log level hides it.
public final class ExitLog {
  private ExitLog() {}

  /// A warning, as etcd logs it, or a fatal line when `log` drops warnings.
  public static LoggingEventBuilder atWarn(Logger log) {
    return log.isWarnEnabled() ? log.atWarn() : log.atError().addMarker(Markers.FATAL);
  }
}
