package dev.etcdj.server.config;

import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import dev.etcdj.proto.text.ByteSizes;
import dev.etcdj.proto.text.DurationParser;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// What the process logs. An embedded member logs by the settings of the program around it.
///
/// @param level the lowest that is written, in etcd's words
/// @param format of a line
/// @param outputs `stderr`, `stdout`, [#JOURNAL] and files, at least one
/// @param rotation when the one file among the outputs is put aside; null: never
/// @param audit null if the member keeps no audit log; it holds for an embedded member too
public record LogConfig(
    String level,
    Format format,
    List<String> outputs,
    @Nullable Rotation rotation,
    @Nullable Audit audit) {
  /// The output that stands for systemd's journal.
  public static final String JOURNAL = "systemd/journal";

  private static final Set<String> LEVELS =
      Set.of("debug", "info", "warn", "error", "dpanic", "panic", "fatal");

  /// Settings without an audit log.
  public LogConfig(String level, Format format, List<String> outputs, @Nullable Rotation rotation) {
    this(level, format, outputs, rotation, null);
  }

  /// The file with a line for each change, and for each refused login or permission.
  public record Audit(Path file, Rotation rotation) {}

  /// How a line is written.
  public enum Format {
    JSON,
    CONSOLE
  }

  /// When a file is put aside for a new one, and what becomes of the old ones.
  ///
  /// @param maxMegabytes of a file
  /// @param maxDays after which an old one is deleted; 0: never
  /// @param maxBackups old ones that are kept; 0: all
  /// @param localTime whether their names hold local time instead of UTC
  /// @param compress whether they are compressed
  public record Rotation(
      int maxMegabytes, int maxDays, int maxBackups, boolean localTime, boolean compress) {}

  /// Defaults: `info` and above, as JSON, to standard error.
  public static final class Builder {
    private static final int AUDIT_BACKUPS = 10;

    private String logger = "zap";
    private String level = "info";
    private String format = "json";
    private List<String> outputs = List.of("default");
    private boolean rotate;
    private String rotation = "{}";
    private @Nullable Path auditFile;
    private String auditRotation = "{}";

    Builder() {}

    public Builder logger(String value) {
      logger = value;
      return this;
    }

    public Builder level(String value) {
      level = value;
      return this;
    }

    public Builder format(String value) {
      format = value;
      return this;
    }

    public Builder outputs(List<String> value) {
      outputs = value.isEmpty() ? List.of("default") : List.copyOf(value);
      return this;
    }

    public Builder rotate(boolean value) {
      rotate = value;
      return this;
    }

    /// A JSON object with `maxsize`, `maxage`, `maxbackups`, `localtime` and `compress`.
    public Builder rotation(String value) {
      rotation = value;
      return this;
    }

    /// Null, the default, turns the audit log off.
    public Builder auditFile(@Nullable Path value) {
      auditFile = value;
      return this;
    }

    /// As [#rotation], but 10 old files are kept unless it sets `maxbackups`.
    public Builder auditRotation(String value) {
      auditRotation = value;
      return this;
    }

    LogConfig build() throws ConfigException {
      ConfigException.require(
          !logger.equals("capnslog"), () -> "--logger=capnslog is removed in v3.5");
      ConfigException.require(
          logger.equals("zap"), () -> "unknown logger option \"%s\"".formatted(logger));
      ConfigException.require(
          outputs.size() < 2 || !outputs.contains("default"),
          () -> "multi logoutput for \"default\" is not supported yet");
      Rotation rotated = rotate ? rotation() : null;
      String lowest = level.isEmpty() ? "info" : level.toLowerCase(Locale.ROOT);
      if (!LEVELS.contains(lowest)) {
        throw new ConfigException(
            ConfigException.Kind.GRAMMAR, "unrecognized level: \"%s\"".formatted(level));
      }
      return new LogConfig(
          lowest,
          format(),
          outputs.stream().map(to -> to.equals("default") ? "stderr" : to).distinct().toList(),
          rotated,
          auditFile == null ? null : audit(auditFile));
    }

    private Audit audit(Path file) throws ConfigException {
      Path absolute = file.toAbsolutePath().normalize();
      ConfigException.require(
          outputs.stream()
              .filter(LogConfig::isFile)
              .noneMatch(output -> Path.of(output).toAbsolutePath().normalize().equals(absolute)),
          () -> "--audit-log-path must not be one of --log-outputs");
      Rotation rotated = parse(auditRotation, AUDIT_BACKUPS, "audit log");
      ConfigException.require(
          rotated.maxMegabytes() > 0 && rotated.maxDays() >= 0 && rotated.maxBackups() >= 0,
          () -> "--audit-log-rotation-config-json must not have negative numbers");
      return new Audit(file, rotated);
    }

    private Format format() throws ConfigException {
      return switch (format) {
        case "", "json" -> Format.JSON;
        case "console" -> Format.CONSOLE;
        default ->
            throw ConfigException.refused(
                "unknown log format: %s, supported values json, console".formatted(format));
      };
    }

    private Rotation rotation() throws ConfigException {
      long files = outputs.stream().filter(LogConfig::isFile).count();
      ConfigException.require(
          files == 1,
          () ->
              "--log-outputs requires a single file path when --log-rotate-config-json is defined");
      return parse(rotation, 0, "log");
    }

    /// Replaces a text such as "1GiB" or "7d" with its count of `unit`, rounded up.
    private static void convertUnit(
        JsonObject json, String key, ToLongFunction<String> parser, long unit) {
      if (json.get(key) instanceof JsonPrimitive value
          && value.isString()
          && !value.getAsString().matches("[+-]?[0-9]+")) {
        long count = Math.ceilDiv(parser.applyAsLong(value.getAsString()), unit);
        json.addProperty(key, Math.min(count, Integer.MAX_VALUE));
      }
    }

    private static Rotation parse(String rotation, int backups, String log) throws ConfigException {
      try {
        // Go's JSON decoder ignores the case of keys, and values that are null.
        JsonObject json = new JsonObject();
        for (var field : JsonParser.parseString(rotation).getAsJsonObject().entrySet()) {
          if (!field.getValue().isJsonNull()) {
            json.add(field.getKey().toLowerCase(Locale.ROOT), field.getValue());
          }
        }
        convertUnit(json, "maxsize", ByteSizes::parse, 1 << 20);
        convertUnit(json, "maxage", DurationParser::parseWithDays, TimeUnit.DAYS.toNanos(1));
        return new Rotation(
            number(json, "maxsize", 100),
            number(json, "maxage", 0),
            json.has("maxbackups") ? number(json, "maxbackups", 0) : backups,
            json.has("localtime") && json.get("localtime").getAsBoolean(),
            json.has("compress") && json.get("compress").getAsBoolean());
      } catch (JsonParseException
          | IllegalStateException
          | UnsupportedOperationException
          | IllegalArgumentException e) {
        throw ConfigException.refused(
            "improperly formatted " + log + " rotation config: " + e.getMessage());
      }
    }

    private static int number(JsonObject json, String name, int byDefault) {
      int value = json.has(name) ? json.get(name).getAsInt() : 0;
      return value == 0 ? byDefault : value;
    }
  }

  /// Whether an output is the path of a file.
  public static boolean isFile(String output) {
    return !Set.of("default", "stderr", "stdout", JOURNAL).contains(output);
  }
}
