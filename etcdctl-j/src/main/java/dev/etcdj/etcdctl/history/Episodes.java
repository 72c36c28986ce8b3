package dev.etcdj.etcdctl.history;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Joins the observations of one trouble, which come from successive samples or from several
/// members, into one entry. Not thread-safe.
public final class Episodes {
  /// Trouble that returns within this time is the same episode.
  public static final Duration GAP = Duration.ofSeconds(15);

  private record Subject(TimelineEntry.Kind kind, String member, Object name) {}

  private record Observation(TimelineEntry entry, long weight) {}

  private final Map<Subject, List<Observation>> observations = new LinkedHashMap<>();

  /// @param name tells apart troubles of one kind and member, such as two hot keys
  /// @param weight an episode has the text of its last observation with the highest weight
  public void add(Object name, long weight, TimelineEntry entry) {
    observations
        .computeIfAbsent(new Subject(entry.kind(), entry.member(), name), _ -> new ArrayList<>())
        .add(new Observation(entry, weight));
  }

  public List<TimelineEntry> entries() {
    List<TimelineEntry> entries = new ArrayList<>();
    for (List<Observation> ofSubject : observations.values()) {
      ofSubject.sort(Comparator.comparing(one -> one.entry.start()));
      Observation episode = ofSubject.getFirst();
      for (Observation next : ofSubject) {
        if (episode.entry.isNear(next.entry.start(), GAP)) {
          episode = join(episode, next);
        } else {
          entries.add(episode.entry);
          episode = next;
        }
      }
      entries.add(episode.entry);
    }
    return entries;
  }

  private static Observation join(Observation first, Observation second) {
    Observation worst = second.weight >= first.weight ? second : first;
    Instant one = first.entry.end();
    Instant other = second.entry.end();
    Instant end = one == null || other == null ? null : Collections.max(List.of(one, other));
    return new Observation(worst.entry.during(first.entry.start(), end), worst.weight);
  }
}
