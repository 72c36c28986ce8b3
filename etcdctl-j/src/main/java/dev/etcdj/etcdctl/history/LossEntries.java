package dev.etcdj.etcdctl.history;

import dev.etcdj.etcdctl.decode.RegistryKey;
import dev.etcdj.etcdctl.text.Units;
import dev.etcdj.proto.etcdjpb.HistoryEvent;
import dev.etcdj.proto.etcdjpb.HistoryLoss;
import dev.etcdj.proto.text.SafeText;
import dev.etcdj.proto.text.ShellWords;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/// Tells each loss of keys once, with the arguments of `undo` for it. Every member reports a loss,
/// again while it grows, and for nested prefixes.
final class LossEntries {
  /// @param client empty unless it called the reporting member
  private record Observation(HistoryLoss loss, long startMillis, String client) {
    /// Returns the Kubernetes namespace of the prefix, or an empty text.
    String namespace() {
      return RegistryKey.of(RegistryKey.DEFAULT_ROOT, loss.getPrefix().toStringUtf8())
          .map(RegistryKey::namespace)
          .filter(RegistryKey::isNamespace)
          .orElse("");
    }

    /// Kubernetes deletes each object in a revision of its own.
    boolean isOneByOne() {
      return loss.getKeysLost() <= 2 * (loss.getLastRevision() - loss.getFirstRevision() + 1);
    }

    boolean isOfNamespace() {
      return isOneByOne() && !namespace().isEmpty();
    }

    boolean covers(Observation other) {
      return other.loss.getPrefix().startsWith(loss.getPrefix())
          && other.loss.getFirstRevision() <= loss.getLastRevision()
          && loss.getFirstRevision() <= other.loss.getLastRevision();
    }
  }

  private LossEntries() {}

  static List<TimelineEntry> of(ClusterHistory history) {
    List<Observation> all =
        history.members().stream()
            .flatMap(member -> member.events().stream())
            .filter(HistoryEvent::hasLoss)
            .map(
                event ->
                    new Observation(
                        event.getLoss(),
                        event.getTimeMillis() - event.getLoss().getAgeMillis(),
                        event.getDetail()))
            .sorted(
                Comparator.comparingInt((Observation one) -> one.loss.getPrefix().size())
                    .thenComparingLong(one -> -one.loss.getKeysLost()))
            .toList();
    List<Observation> namespaces = all.stream().filter(Observation::isOfNamespace).toList();
    List<Observation> told = new ArrayList<>();
    for (Observation one : all) {
      // An undo of the wider prefix would bring back objects of other namespaces too.
      boolean isTooWide =
          one.isOneByOne()
              && !one.isOfNamespace()
              && namespaces.stream()
                  .anyMatch(
                      inner ->
                          one.covers(inner)
                              && 2 * inner.loss.getKeysLost() > one.loss.getKeysLost());
      if (!isTooWide
          && told.stream()
              .noneMatch(
                  wider ->
                      wider.covers(one)
                          && (!one.isOfNamespace()
                              || !wider.isOneByOne()
                              || wider.isOfNamespace()))) {
        told.add(one);
      }
    }
    return told.stream().map(one -> entry(one, all.stream().filter(one::covers).toList())).toList();
  }

  /// @param parts all observations of this loss, with `largest` among them
  private static TimelineEntry entry(Observation largest, List<Observation> parts) {
    HistoryLoss loss = largest.loss;
    long first = parts.stream().mapToLong(part -> part.loss.getFirstRevision()).min().orElseThrow();
    long last = parts.stream().mapToLong(part -> part.loss.getLastRevision()).max().orElseThrow();
    String summary =
        "%s of the %s keys %s %s."
            .formatted(
                Units.count(loss.getKeysLost()),
                Units.count(loss.getKeysBefore()),
                loss.getPrefix().isEmpty()
                    ? "of the store"
                    : "under " + SafeText.of(loss.getPrefix()),
                loss.getByLease() ? "ended with their leases" : "were deleted");
    List<String> evidence = new ArrayList<>();
    evidence.add(
        first == last
            ? "That was revision " + first + "."
            : "That took from revision " + first + " to " + last + ".");
    parts.stream()
        .map(Observation::client)
        .filter(client -> !client.isEmpty())
        .findFirst()
        .ifPresent(client -> evidence.add("The client was " + SafeText.of(client) + "."));
    TimelineEntry entry =
        TimelineEntry.event(
            TimelineEntry.Kind.KEYS_LOST,
            "",
            parts.stream().mapToLong(Observation::startMillis).min().orElseThrow(),
            summary);
    if (loss.getByLease()) {
      evidence.add("Their owners must write them again, because undo brings back no lease.");
      return entry.with(evidence, "");
    }
    evidence.add(
        "If that history is compacted, add --backup-url or --snapshot-file to the command.");
    String state = "--revision " + (first - 1) + " --through-revision " + last + " --last-values ";
    if (largest.isOfNamespace()) {
      evidence.add("Stop every kube-controller-manager before the undo, and start them after it.");
      return entry.with(evidence, state + "--namespace " + largest.namespace());
    }
    return entry.with(evidence, state + selection(loss.getPrefix().toStringUtf8()));
  }

  /// An argument must be UTF-8, and a shell cuts it at a NUL. So a pattern narrows such a prefix.
  private static String selection(String prefix) {
    String plain = prefix.split("[\\x00\\x{fffd}]", -1)[0];
    String match =
        plain.equals(prefix)
            ? ""
            : prefix
                .codePoints()
                .mapToObj(point -> "\\x{" + Integer.toHexString(point) + "}")
                .collect(Collectors.joining("", "--match '^", "' "));
    // A prefix must not pass for a flag.
    return match + (plain.startsWith("-") ? "-- " : "") + ShellWords.quote(plain);
  }
}
