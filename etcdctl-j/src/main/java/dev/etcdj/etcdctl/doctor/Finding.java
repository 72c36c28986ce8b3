package dev.etcdj.etcdctl.doctor;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// A problem that `doctor` has found.
///
/// @param member the name of the member that has it; empty if it is the cluster's
/// @param summary one sentence
/// @param evidence the measurements behind it, a sentence each
/// @param next the command to run next; a shell comment may follow it
/// @param subject the key, prefix or client that it is about; empty if there is none
public record Finding(
    Severity severity,
    Kind kind,
    String member,
    String summary,
    List<String> evidence,
    String next,
    String subject) {
  static final Comparator<Finding> WORST_FIRST =
      Comparator.comparing(Finding::severity).thenComparing(Finding::check);

  Finding(
      Severity severity,
      Kind kind,
      String member,
      String summary,
      List<String> evidence,
      String next) {
    this(severity, kind, member, summary, evidence, next, "");
  }

  Finding about(String name) {
    return new Finding(severity, kind, member, summary, evidence, next, name);
  }

  /// Returns a finding if there is evidence for it.
  static Optional<Finding> ifAny(
      Severity severity,
      Kind kind,
      String member,
      String summary,
      List<String> evidence,
      String next) {
    return evidence.isEmpty()
        ? Optional.empty()
        : Optional.of(new Finding(severity, kind, member, summary, evidence, next));
  }

  /// Returns the group of its kind.
  public Check check() {
    return kind.check;
  }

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

  /// The groups of findings. Within a severity they are listed in this order, causes before their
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
    CLOCKS,
    NETWORK,
    ERRORS,
    ACCESS,
    AUDIT,
    FRAGMENTATION,
    SECURITY;

    /// Returns the name in JSON, such as `slow-disk`.
    public String word() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /// What exactly was found. `IncidentCoverageTest` requires a test for each that causes it on real
  /// members, ends it with the printed commands, and then finds it in the history.
  public enum Kind {
    DIFFERENT_CLUSTERS(Check.DIFFERENT_CLUSTERS),
    SECOND_CLUSTER(Check.DIFFERENT_CLUSTERS),
    NO_LEADER(Check.NO_LEADER),
    CUT_OFF(Check.NO_LEADER),
    NOSPACE(Check.ALARM),
    CORRUPT(Check.ALARM),
    DISK_FULL(Check.ALARM),
    MEMBER_DOWN(Check.UNREACHABLE),
    PEER_DOWN(Check.UNREACHABLE),
    NEVER_STARTED(Check.UNREACHABLE),
    CLIENT_URL(Check.UNREACHABLE),
    STALLED_WAL(Check.SLOW_DISK),
    SLOW_WAL(Check.SLOW_DISK),
    SLOW_STORE(Check.SLOW_DISK),
    NO_COMMITS(Check.NO_COMMITS),
    ELECTIONS(Check.ELECTIONS),
    LEADER_TRANSFER(Check.ELECTIONS),
    STORE_QUOTA(Check.QUOTA),
    INDEX_MEMORY(Check.QUOTA),
    GROWTH(Check.QUOTA),
    PREFIX_NEARLY_FULL(Check.PREFIX_QUOTA),
    PREFIX_REFUSES(Check.PREFIX_QUOTA),
    QUOTA_FILE(Check.PREFIX_QUOTA),
    DOMINANT_CLIENT(Check.DOMINANT_CLIENT),
    REPEATED_LISTS(Check.DOMINANT_CLIENT),
    HOT_KEY(Check.HOT_KEY),
    FREQUENT_WRITES(Check.HOT_KEY),
    GC_PAUSES(Check.OVERLOAD),
    REFUSED_REQUESTS(Check.OVERLOAD),
    REFUSED_CONNECTIONS(Check.OVERLOAD),
    SLOW_REQUESTS(Check.OVERLOAD),
    LAGGING(Check.LAGGING),
    BACKUP_STALE(Check.BACKUP),
    BACKUP_REFUSED(Check.BACKUP),
    BACKUP_DAMAGED(Check.BACKUP),
    CERTIFICATE(Check.CERTIFICATE),
    STALLED_WATCHER(Check.STALLED_WATCHER),
    SLOW_WATCHERS(Check.STALLED_WATCHER),
    NO_COMPACTION(Check.NO_COMPACTION),
    SETTINGS(Check.SETTINGS),
    CLOCKS(Check.CLOCKS),
    BROKEN_LINK(Check.NETWORK),
    SLOW_LINK(Check.NETWORK),
    FAILED_REQUESTS(Check.ERRORS),
    TIMEOUTS(Check.ERRORS),
    REFUSED_LOGINS(Check.ACCESS),
    PERMISSION_DENIED(Check.ACCESS),
    REFUSED_CERTIFICATES(Check.ACCESS),
    AUDIT_DROPPED(Check.AUDIT),
    FRAGMENTATION(Check.FRAGMENTATION),
    OPEN_PEER_PORT(Check.SECURITY);

    private final Check check;

    Kind(Check check) {
      this.check = check;
    }

    /// Returns the name in JSON, such as `slow-wal`.
    public String word() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }
}
