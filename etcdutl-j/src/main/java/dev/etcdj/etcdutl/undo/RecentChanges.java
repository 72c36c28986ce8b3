package dev.etcdj.etcdutl.undo;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.etcdutl.undo.KeyChange.Kind;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds the latest writes and the largest deletes in a history, so that an operator
/// can pick the revision before a mistake.
public final class RecentChanges {
  private static final int LATEST = 15;
  private static final int LARGEST = 10;

  // Deletes that are this close count as one, as those of a script that deletes key by key.
  private static final long MAX_GAP_REVISIONS = 100;
  private static final Duration MAX_GAP = Duration.ofSeconds(2);

  /// The events of one kind in one revision, or a series of deletes.
  ///
  /// @param time of the first revision; null if it is not known
  public record Burst(
      Kind kind,
      long firstRevision,
      long lastRevision,
      long keys,
      ByteString firstKey,
      @Nullable Instant time) {
    private Burst plus(Burst next) {
      return new Burst(kind, firstRevision, next.lastRevision, keys + next.keys, firstKey, time);
    }
  }

  /// @param bursts the oldest first
  /// @param compactedRevision 0 if the history is complete
  public record Summary(List<Burst> bursts, long compactedRevision) {}

  private final RevisionTimes times;
  private final Deque<Burst> latest = new ArrayDeque<>();
  private final PriorityQueue<Burst> largest =
      new PriorityQueue<>(
          Comparator.comparingLong(Burst::keys).thenComparingLong(Burst::firstRevision));

  /// The events of `revision` so far.
  private final Map<Kind, Burst> open = new EnumMap<>(Kind.class);
  private long revision;

  /// The deletes of single keys that the next one may continue.
  private @Nullable Burst series;

  /// When `series` last grew; null if that is not known.
  private @Nullable Instant seriesEnd;

  /// @param times dates the writes that come without a time
  public RecentChanges(RevisionTimes times) {
    this.times = times;
  }

  public static Summary of(
      LiveCluster cluster, ByteString prefix, Predicate<ByteString> filter, InstantSource clock)
      throws IOException, InterruptedException {
    long last = cluster.header(prefix).revision();
    RevisionTimes times = RevisionTimes.ofAny(cluster, clock);
    long compacted = 0;
    while (compacted < last) {
      RecentChanges changes = new RecentChanges(times);
      long obstacle =
          EventReplay.read(
              cluster,
              KeyRange.prefix(prefix),
              compacted + 1,
              last,
              event -> {
                if (filter.test(event.getKv().getKey())) {
                  changes.add(KeyValue.of(event.getKv()), null);
                }
              });
      if (obstacle == 0) {
        return new Summary(changes.finish(), compacted);
      }
      compacted = obstacle;
    }
    return new Summary(List.of(), compacted);
  }

  /// Takes the writes in revision order.
  public void add(KeyValue write, @Nullable Instant time) {
    if (write.modRevision() != revision) {
      endRevision();
      revision = write.modRevision();
    }
    long version = write.version();
    Kind kind = version == 0 ? Kind.DELETE : version == 1 ? Kind.CREATE : Kind.CHANGE;
    open.merge(
        kind,
        new Burst(
            kind, revision, revision, 1, write.key(), time == null ? times.timeOf(revision) : time),
        Burst::plus);
  }

  private void endRevision() {
    for (Burst burst : open.values()) {
      if (burst.kind != Kind.DELETE || burst.keys > 1) {
        keep(burst);
      } else if (series != null && continues(series, burst)) {
        series = series.plus(burst);
        seriesEnd = burst.time;
      } else {
        keep(series);
        series = burst;
        seriesEnd = burst.time;
      }
    }
    open.clear();
  }

  private boolean continues(Burst earlier, Burst next) {
    Instant end = seriesEnd;
    return next.firstRevision - earlier.lastRevision <= MAX_GAP_REVISIONS
        && !next.firstKey.equals(earlier.firstKey)
        && (end == null || next.time == null || next.time.isBefore(end.plus(MAX_GAP)));
  }

  private void keep(@Nullable Burst burst) {
    if (burst == null) {
      return;
    }
    latest.add(burst);
    if (latest.size() > LATEST) {
      latest.remove();
    }
    if (burst.kind == Kind.DELETE) {
      largest.add(burst);
    }
    if (largest.size() > LARGEST) {
      largest.remove();
    }
  }

  public List<Burst> finish() {
    endRevision();
    keep(series);
    return Stream.concat(latest.stream(), largest.stream())
        .distinct()
        .sorted(Comparator.comparingLong(Burst::firstRevision))
        .toList();
  }
}
