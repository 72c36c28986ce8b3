package dev.etcdj.server.config;

import java.util.concurrent.TimeUnit;

/// When superseded revisions are forgotten, and the pace at which the store removes them.
///
/// @param auto what the leader compacts by itself
/// @param batchLimit entries removed per step
/// @param sleepNanos pause between steps
/// @param autoDefrag whether the member gives the space that this frees back by itself
public record CompactionConfig(Auto auto, int batchLimit, long sleepNanos, boolean autoDefrag) {
  /// How much history the leader leaves when it compacts by itself.
  public sealed interface Auto {
    /// Nothing is compacted unless a client asks for it.
    record Off() implements Auto {}

    /// What is younger than this stays.
    record Age(long nanos) implements Auto {}

    /// So many revisions stay.
    record Revisions(long count) implements Auto {}
  }

  /// Defaults: off, 1,000 entries and no pause.
  public static final class Builder {
    private String autoMode = "periodic";
    private String autoRetention = "0";
    private int batchLimit = 1_000;
    private long sleepNanos;
    private boolean autoDefrag;

    Builder() {}

    /// `periodic` or `revision`.
    public Builder autoMode(String value) {
      autoMode = value;
      return this;
    }

    /// A duration, or a bare number: of hours, or of revisions.
    public Builder autoRetention(String value) {
      autoRetention = value;
      return this;
    }

    public Builder batchLimit(int value) {
      batchLimit = value;
      return this;
    }

    public Builder sleepNanos(long value) {
      sleepNanos = value;
      return this;
    }

    public Builder autoDefrag(boolean value) {
      autoDefrag = value;
      return this;
    }

    /// What is checked before anything starts; the rest is by [#build].
    void requireMode() throws ConfigException {
      ConfigException.require(!autoMode.isEmpty(), () -> "undefined auto-compaction-mode");
      ConfigException.require(
          autoMode.equals("periodic") || autoMode.equals("revision"),
          () -> "unknown auto-compaction-mode \"%s\"".formatted(autoMode));
    }

    CompactionConfig build() throws ConfigException {
      return new CompactionConfig(auto(), batchLimit, sleepNanos, autoDefrag);
    }

    private Auto auto() throws ConfigException {
      boolean bare = autoRetention.matches("[0-9]{1,18}");
      long number = bare ? Long.parseLong(autoRetention) : 0;
      if (bare && number == 0) {
        return new Auto.Off();
      }
      if (bare && autoMode.equals("revision")) {
        return new Auto.Revisions(number);
      }
      try {
        long nanos = bare ? TimeUnit.HOURS.toNanos(number) : Durations.parse(autoRetention);
        return autoMode.equals("revision") ? new Auto.Revisions(nanos) : new Auto.Age(nanos);
      } catch (IllegalArgumentException e) {
        throw new ConfigException(
            ConfigException.Kind.START, "error parsing CompactionRetention: " + e.getMessage());
      }
    }
  }
}
