package dev.etcdj.etcdctl.doctor;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/// A problem that `doctor` has found.
///
/// @param member the name of the member that has it; empty if it is the cluster's
/// @param summary one sentence
/// @param evidence the measurements behind it, a sentence each
/// @param next the command to run next; a shell comment may follow it
public record Finding(
    Severity severity,
    Check check,
    String member,
    String summary,
    List<String> evidence,
    String next) {
  static final Comparator<Finding> WORST_FIRST =
      Comparator.comparing(Finding::severity).thenComparing(Finding::check);

  /// How urgent a finding is, the worst first.
  public enum Severity {
    /// Clients are affected, or data is at risk.
    CRITICAL,
    /// That may follow if nothing is done.
    WARNING;

    static Severity criticalIf(boolean condition) {
      return condition ? CRITICAL : WARNING;
    }

    /// Returns the name in JSON.
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// The kinds of findings. Within a severity they are listed in this order, causes before their
  /// effects.
  public enum Check {
    DIFFERENT_CLUSTERS,
    NO_LEADER,
    ALARM,
    UNREACHABLE,
    SLOW_DISK,
    NO_COMMITS,
    ELECTIONS,
    QUOTA,
    PREFIX_QUOTA,
    DOMINANT_CLIENT,
    HOT_KEY,
    OVERLOAD,
    LAGGING,
    BACKUP,
    CERTIFICATE,
    STALLED_WATCHER,
    NO_COMPACTION,
    SETTINGS,
    CLOCKS;

    /// Returns the name in JSON, such as `slow-disk`.
    public String word() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }
}
