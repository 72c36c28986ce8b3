package dev.etcdj.etcdutl.undo;

import dev.etcdj.proto.etcdjpb.RevisionSpan;
import dev.etcdj.proto.status.EtcdException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// When one member had which revision. The member reports ages, so all times are those of this
/// machine's clock, and the member's wall clock does not matter.
///
/// @param received when the response came
public record RevisionTimes(List<RevisionSpan> spans, Instant received) {
  /// Spans are further apart only where the member has not kept up with the cluster.
  private static final long MAX_GAP_MILLIS = 1_100;

  /// A revision, and a time at which it was the newest.
  public record Moment(long revision, Instant time) {}

  /// Returns the last state that a member has seen at `time`, or in the second before it.
  ///
  /// @throws IOException if no endpoint knows that state
  public static Moment find(LiveCluster cluster, Instant time, InstantSource clock)
      throws IOException {
    List<String> reasons = new ArrayList<>();
    for (String endpoint : cluster.endpoints()) {
      try {
        RevisionTimes times = cluster.times(endpoint, clock);
        Moment found = times.at(time);
        if (found != null) {
          return found;
        }
        reasons.add(endpoint + " " + times.whyNot(time));
      } catch (EtcdException e) {
        reasons.add(
            endpoint
                + switch (e.code()) {
                  case UNIMPLEMENTED ->
                      " records no times, because it is etcd, a proxy or an older etcd-j";
                  case PERMISSION_DENIED -> " tells the times only to root";
                  default -> " has failed: " + e.text();
                });
      }
    }
    throw new IOException(
        "cannot tell the revision at %s: %s. Give only the prefix to list its changes, and choose a --revision"
            .formatted(time, String.join("; ", reasons)));
  }

  /// Returns the times of the first endpoint that has any.
  public static RevisionTimes ofAny(LiveCluster cluster, InstantSource clock) {
    for (String endpoint : cluster.endpoints()) {
      try {
        return cluster.times(endpoint, clock);
      } catch (EtcdException _) {
        // A list of changes is useful without times too.
      }
    }
    return new RevisionTimes(List.of(), clock.instant());
  }

  @Nullable Moment at(Instant time) {
    long age = Duration.between(time, received).toMillis();
    int next = firstSpan(span -> span.getStartAgeMillis() < age);
    if (next == 0) {
      return null;
    }
    RevisionSpan span = spans.get(next - 1);
    long gapMillis = Math.max(0, span.getEndAgeMillis() - age);
    return gapMillis > MAX_GAP_MILLIS
        ? null
        : new Moment(span.getRevision(), time.minusMillis(gapMillis));
  }

  private String whyNot(Instant time) {
    Instant first =
        received.minusMillis(spans.isEmpty() ? 0 : spans.getFirst().getStartAgeMillis());
    return time.isBefore(first)
        ? "has times only since " + first.truncatedTo(ChronoUnit.MILLIS)
        : "was paused, behind or without a leader then";
  }

  /// Returns when `revision` was written, to a second; null if that is not known.
  @Nullable Instant timeOf(long revision) {
    int next = firstSpan(span -> span.getRevision() >= revision);
    if (next == 0) {
      return null;
    }
    long before = spans.get(next - 1).getEndAgeMillis();
    long after = next == spans.size() ? 0 : spans.get(next).getStartAgeMillis();
    return before - after > MAX_GAP_MILLIS ? null : received.minusMillis(before);
  }

  /// A binary search; returns the number of spans if `isReached` holds for none.
  private int firstSpan(Predicate<RevisionSpan> isReached) {
    int low = 0;
    int high = spans.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (isReached.test(spans.get(middle))) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }
}
