package dev.etcdj.etcdctl.history;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Something that happened in a cluster.
///
/// @param member the name of the member that it happened to; empty if it was the cluster's
/// @param end null if it is not over; equal to `start` for an event
/// @param summary one sentence
/// @param evidence the measurements behind it, a sentence each
/// @param next arguments of `etcdctl-j` that show more, or of `etcdutl-j undo` for lost keys; empty
///     if there are none
/// @param findings the kinds of `doctor`'s findings that it stands for, as in JSON
public record TimelineEntry(
    Kind kind,
    String member,
    Instant start,
    @Nullable Instant end,
    String summary,
    List<String> evidence,
    String next,
    List<String> findings) {
  /// What happened. Entries of the same time are listed in this order, causes before their effects.
  public enum Kind {
    START(false),
    STOP(false),
    CRASH(true),
    PAUSE(true),
    SECOND_CLUSTER(true),
    UNREACHABLE(true),
    SLOW_DISK(true),
    GC(true),
    HOT_KEY(true),
    REPEATED_LISTS(true),
    DOMINANT_CLIENT(true),
    GROWTH(true),
    SPACE(true),
    KEYS_LOST(true),
    STALLED_WATCHER(true),
    NO_LEADER(true),
    ELECTION(true),
    LEADER_TRANSFER(false),
    REPLICATION(true),
    ALARM(true),
    PREFIX_QUOTA(true),
    OVERLOAD(true),
    SLOW_REQUESTS(true),
    ERRORS(true),
    DENIED(true),
    BACKUP(true),
    CERTIFICATE(true),
    AUDIT(true),
    MEMBERSHIP(false),
    COMPACTION(false),
    DEFRAGMENTATION(false),
    SNAPSHOT(false);

    private final boolean trouble;

    Kind(boolean trouble) {
      this.trouble = trouble;
    }

    /// False for what also happens in a healthy cluster.
    public boolean isTrouble() {
      return trouble;
    }

    /// Returns the name in JSON, such as `slow-disk`.
    public String word() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  static TimelineEntry event(Kind kind, String member, long millis, String summary) {
    return lasting(kind, member, millis, millis, summary);
  }

  static TimelineEntry lasting(
      Kind kind, String member, long startMillis, long endMillis, String summary) {
    return new TimelineEntry(
        kind,
        member,
        Instant.ofEpochMilli(startMillis),
        Instant.ofEpochMilli(endMillis),
        summary,
        List.of(),
        "",
        List.of());
  }

  TimelineEntry with(List<String> sentences, String arguments) {
    return new TimelineEntry(kind, member, start, end, summary, sentences, arguments, findings);
  }

  TimelineEntry during(Instant from, @Nullable Instant to) {
    return new TimelineEntry(kind, member, from, to, summary, evidence, next, findings);
  }

  TimelineEntry withFindings(List<String> kinds) {
    return new TimelineEntry(kind, member, start, end, summary, evidence, next, kinds);
  }

  boolean overlaps(TimelineEntry other) {
    return isNear(other.start, Duration.ZERO) || other.isNear(start, Duration.ZERO);
  }

  /// Returns it without an end if the condition holds.
  public TimelineEntry notOverIf(boolean condition) {
    return condition ? during(start, null) : this;
  }

  /// Whether it was going on at `time`, or within `margin` of it.
  boolean isNear(Instant time, Duration margin) {
    return !start.isAfter(time.plus(margin)) && (end == null || !end.isBefore(time.minus(margin)));
  }
}
