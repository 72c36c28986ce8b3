package dev.etcdj.server.observability.logging;

import ch.qos.logback.core.FileAppender;
import ch.qos.logback.core.rolling.RollingPolicy;
import ch.qos.logback.core.rolling.RolloverFailure;
import ch.qos.logback.core.rolling.TriggeringPolicy;
import ch.qos.logback.core.rolling.helper.CompressionMode;
import ch.qos.logback.core.rolling.helper.Compressor;
import ch.qos.logback.core.spi.ContextAwareBase;
import dev.etcdj.server.config.LogConfig;
import java.io.File;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Puts a log file aside when it is large: `etcd.log` becomes `etcd-2026-12-01T09-30-00.000.log`,
/// as etcd names it, perhaps compressed, and old ones are deleted by number and age.
final class FileRotation<E> extends ContextAwareBase implements RollingPolicy, TriggeringPolicy<E> {
  private static final DateTimeFormatter STAMP =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH-mm-ss.SSS");

  private final Path file;
  private final LogConfig.Rotation settings;
  private final InstantSource clock;
  private final String prefix;
  private final String suffix;
  private final Pattern backupName;
  private boolean started;

  FileRotation(Path file, LogConfig.Rotation settings, InstantSource clock) {
    this.file = file.toAbsolutePath();
    this.settings = settings;
    this.clock = clock;
    String name = String.valueOf(file.getFileName());
    int dot = name.lastIndexOf('.');
    this.prefix = (dot < 0 ? name : name.substring(0, dot)) + "-";
    this.suffix = dot < 0 ? "" : name.substring(dot);
    this.backupName =
        Pattern.compile(
            Pattern.quote(prefix) + "(?<time>.{23})" + Pattern.quote(suffix) + "(\\.gz)?");
  }

  @Override
  public boolean isTriggeringEvent(File active, E event) {
    return active.length() >= settings.maxMegabytes() * 1024L * 1024L;
  }

  @Override
  public void rollover() throws RolloverFailure {
    ZoneId zone = settings.localTime() ? ZoneId.systemDefault() : ZoneOffset.UTC;
    Path old = file.resolveSibling(prefix + STAMP.format(clock.instant().atZone(zone)) + suffix);
    try {
      Files.move(file, old);
      if (settings.compress()) {
        Compressor compressor = new Compressor(CompressionMode.GZ);
        compressor.setContext(getContext());
        var _ = compressor.asyncCompress(old.toString(), old + ".gz", "");
      }
      deleteOld(zone);
    } catch (IOException e) {
      throw new RolloverFailure("cannot put aside " + file, e);
    }
  }

  private void deleteOld(ZoneId zone) throws IOException {
    // Newest first. A file and its compressed copy are one backup.
    Map<LocalDateTime, List<Path>> backups = new TreeMap<>(Comparator.reverseOrder());
    try (DirectoryStream<Path> files = Files.newDirectoryStream(file.resolveSibling(""))) {
      for (Path other : files) {
        rotatedAt(other)
            .ifPresent(time -> backups.computeIfAbsent(time, _ -> new ArrayList<>()).add(other));
      }
    }
    Instant oldest = clock.instant().minus(Duration.ofDays(settings.maxDays()));
    int newer = 0;
    for (Map.Entry<LocalDateTime, List<Path>> backup : backups.entrySet()) {
      boolean tooMany = settings.maxBackups() > 0 && newer >= settings.maxBackups();
      boolean tooOld =
          settings.maxDays() > 0 && backup.getKey().atZone(zone).toInstant().isBefore(oldest);
      if (tooMany || tooOld) {
        for (Path old : backup.getValue()) {
          Files.deleteIfExists(old);
        }
      }
      newer++;
    }
  }

  /// The time in the name of a backup; empty for every other file.
  private Optional<LocalDateTime> rotatedAt(Path other) {
    Matcher name = backupName.matcher(String.valueOf(other.getFileName()));
    if (!name.matches() || !Files.isRegularFile(other)) {
      return Optional.empty();
    }
    try {
      return Optional.of(LocalDateTime.parse(name.group("time"), STAMP));
    } catch (DateTimeParseException notOurs) {
      return Optional.empty();
    }
  }

  @Override
  public String getActiveFileName() {
    return file.toString();
  }

  @Override
  public CompressionMode getCompressionMode() {
    return CompressionMode.NONE;
  }

  @Override
  public void setParent(FileAppender<?> appender) {}

  @Override
  public void start() {
    started = true;
  }

  @Override
  public void stop() {
    started = false;
  }

  @Override
  public boolean isStarted() {
    return started;
  }
}
