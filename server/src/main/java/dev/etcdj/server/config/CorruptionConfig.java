package dev.etcdj.server.config;

import java.util.concurrent.TimeUnit;

/// When members compare their stores.
///
/// @param atStart a member that has data compares it before it serves
/// @param periodNanos pause between the leader's comparisons; 0: never
/// @param compactionHashes whether the leader compares the hashes of compactions
/// @param compactionHashesPeriodNanos pause between those
/// @param autoRefetch a member that is found to differ ends, so that its process can start it
///     again with everything fetched anew
public record CorruptionConfig(
    boolean atStart,
    long periodNanos,
    boolean compactionHashes,
    long compactionHashesPeriodNanos,
    boolean autoRefetch) {

  /// Defaults: never, and 1 min for the hashes of compactions. Two of them are features.
  public static final class Builder {
    private long periodNanos;
    private boolean autoRefetch;
    private long compactionHashesPeriodNanos = TimeUnit.MINUTES.toNanos(1);

    Builder() {}

    public Builder periodNanos(long value) {
      periodNanos = value;
      return this;
    }

    public Builder compactionHashesPeriodNanos(long value) {
      compactionHashesPeriodNanos = value;
      return this;
    }

    public Builder autoRefetch(boolean value) {
      autoRefetch = value;
      return this;
    }

    CorruptionConfig build(FeaturesConfig features) throws ConfigException {
      ConfigException.require(
          compactionHashesPeriodNanos > 0,
          () ->
              "--compact-hash-check-time must be >0 (set to %s)"
                  .formatted(Durations.notPositive(compactionHashesPeriodNanos)));
      return new CorruptionConfig(
          features.has(Feature.INITIAL_CORRUPT_CHECK),
          periodNanos,
          features.has(Feature.COMPACT_HASH_CHECK),
          compactionHashesPeriodNanos,
          autoRefetch);
    }
  }
}
