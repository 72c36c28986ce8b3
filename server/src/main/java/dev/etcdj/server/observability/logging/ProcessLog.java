package dev.etcdj.server.observability.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.FileAppender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.EncoderBase;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.status.NopStatusListener;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.proto.files.FileErrors;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.LogConfig;
import java.io.IOException;
import java.nio.file.AccessMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.slf4j.LoggerFactory;

/// Sends the log lines of the whole process where its settings want them.
public final class ProcessLog {
  /// What libraries say below these levels is about themselves. gRPC wants a TCP option for socket
  /// files, too, and Netty tells that for each connection.
  private static final Map<String, Level> LIBRARIES =
      Map.of("io.netty", Level.WARN, "io.netty.bootstrap", Level.ERROR, "io.grpc", Level.WARN);

  private static final String JOURNAL_SOCKET = "/run/systemd/journal/socket";

  /// Whether [#use] has succeeded. A signal's thread may ask while the main thread is in there.
  @GuardedBy("ProcessLog.class")
  private static boolean configured;

  private ProcessLog() {}

  /// Logs as a member does by default, unless [#use] has set something else. A process calls it
  /// when it fails before it has read its log settings.
  public static synchronized void useDefaultsIfUnset() {
    if (!configured) {
      apply(
          (LoggerContext) LoggerFactory.getILoggerFactory(),
          new LogConfig("info", LogConfig.Format.JSON, List.of("stderr"), null));
    }
  }

  /// From now on, all lines follow `settings`.
  ///
  /// @throws ConfigException when a file cannot be written; then nothing changes
  public static synchronized void use(LogConfig settings) throws ConfigException {
    requireUsable(settings);
    apply((LoggerContext) LoggerFactory.getILoggerFactory(), settings);
    configured = true;
  }

  /// Checks the outputs, and creates no file.
  ///
  /// @throws ConfigException when a line could not be written to one of them
  public static void requireUsable(LogConfig settings) throws ConfigException {
    for (String output : settings.outputs()) {
      if (LogConfig.isFile(output)) {
        requireWritable(output);
      } else if (output.equals(LogConfig.JOURNAL)) {
        requireJournal();
      }
    }
  }

  private static void requireJournal() throws ConfigException {
    if (Files.notExists(Path.of(JOURNAL_SOCKET))) {
      throw ConfigException.refused(
          "can't find journal (dial unixgram %s: connect: no such file or directory)"
              .formatted(JOURNAL_SOCKET));
    }
  }

  private static void requireWritable(String file) throws ConfigException {
    try {
      Path path = Path.of(file).toAbsolutePath();
      if (Files.notExists(path)) {
        Path folder = path.resolveSibling(".");
        folder.getFileSystem().provider().checkAccess(folder, AccessMode.WRITE);
      } else {
        Files.newOutputStream(path, StandardOpenOption.APPEND).close();
      }
    } catch (IOException e) {
      throw ConfigException.refused(
          "open sink \"%s\": open %s: %s".formatted(file, file, FileErrors.reason(e)));
    }
  }

  static void apply(LoggerContext context, LogConfig settings) {
    context.reset();
    // Without a listener the library prints what it thinks of its settings.
    context.getStatusManager().add(new NopStatusListener());
    Logger root = context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
    Level level = level(settings.level());
    root.setLevel(level);
    LIBRARIES.forEach(
        (library, least) ->
            context.getLogger(library).setLevel(level.isGreaterOrEqual(least) ? level : least));
    for (String output : settings.outputs()) {
      root.addAppender(appender(context, output, settings));
    }
  }

  private static Level level(String word) {
    return switch (word) {
      case "debug" -> Level.DEBUG;
      case "info" -> Level.INFO;
      case "warn" -> Level.WARN;
      default -> Level.ERROR;
    };
  }

  private static OutputStreamAppender<ILoggingEvent> appender(
      LoggerContext context, String output, LogConfig settings) {
    OutputStreamAppender<ILoggingEvent> appender =
        switch (output) {
          // What a service writes to standard error is what systemd puts into its journal.
          case "stdout", "stderr", LogConfig.JOURNAL -> {
            ConsoleAppender<ILoggingEvent> console = new ConsoleAppender<>();
            console.setTarget(output.equals("stdout") ? "System.out" : "System.err");
            yield console;
          }
          default -> file(context, output, settings);
        };
    appender.setContext(context);
    appender.setName(output);
    EncoderBase<ILoggingEvent> encoder =
        settings.format() == LogConfig.Format.JSON
            ? new JsonLineEncoder()
            : new ConsoleLineEncoder();
    encoder.setContext(context);
    encoder.start();
    appender.setEncoder(encoder);
    if (settings.level().endsWith("panic") || settings.level().equals("fatal")) {
      appender.addFilter(new FatalOnlyFilter());
    }
    SamplingFilter sampling = new SamplingFilter();
    sampling.start();
    appender.addFilter(sampling);
    appender.start();
    return appender;
  }

  private static FileAppender<ILoggingEvent> file(
      LoggerContext context, String path, LogConfig settings) {
    FileAppender<ILoggingEvent> file;
    if (settings.rotation() == null) {
      file = new FileAppender<>();
    } else {
      RollingFileAppender<ILoggingEvent> rolling = new RollingFileAppender<>();
      rolling.setContext(context);
      FileRotation<ILoggingEvent> rotation =
          new FileRotation<>(Path.of(path), settings.rotation(), InstantSource.system());
      rotation.setContext(context);
      rolling.setRollingPolicy(rotation);
      rolling.setTriggeringPolicy(rotation);
      rotation.start();
      file = rolling;
    }
    file.setFile(path);
    return file;
  }
}
