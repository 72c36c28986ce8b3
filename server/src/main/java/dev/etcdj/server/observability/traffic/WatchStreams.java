package dev.etcdj.server.observability.traffic;

import com.google.protobuf.ByteString;
import dev.etcdj.core.service.watch.OpenWatch;
import dev.etcdj.proto.etcdjpb.WatchStreamInfo;
import dev.etcdj.proto.etcdjpb.WatchStreamsRequest;
import dev.etcdj.proto.etcdjpb.WatchStreamsResponse;
import dev.etcdj.proto.etcdjpb.WatchedRange;
import dev.etcdj.server.observability.requests.RequestText;
import dev.etcdj.server.observability.requests.RequestedRange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/// Builds the response of `Inspect.WatchStreams`. It visits every watcher, and takes no lock.
public final class WatchStreams {
  private static final int MAX_LIMIT = 500;
  private static final int MAX_RANGES = 8;
  private static final long MILLISECOND = 1_000_000;

  /// A stall of less than a second says little, so it does not outrank a backlog.
  private static final Comparator<Measured> WORST_FIRST =
      Comparator.<Measured>comparingLong(stream -> stream.stalledMillis / 1000)
          .thenComparingLong(Measured::backlog)
          .thenComparingLong(Measured::sentBytes)
          .reversed();

  /// The figures of a stream at one moment, which cannot change while streams are sorted.
  private record Measured(OpenWatch watch, long stalledMillis, long backlog, long sentBytes) {}

  private record Behind(RequestedRange range, long revisions) {}

  private final long revision;
  private final long nowNanos;

  /// @param revision the latest one that watchers can be sent
  public WatchStreams(long revision, long nowNanos) {
    this.revision = revision;
    this.nowNanos = nowNanos;
  }

  public WatchStreamsResponse report(Collection<OpenWatch> open, WatchStreamsRequest request) {
    List<Measured> all = new ArrayList<>();
    long watchers = 0;
    for (OpenWatch watch : open) {
      List<Behind> behind = furthestBehind(watch, 1);
      long backlog = behind.isEmpty() ? 0 : behind.getFirst().revisions;
      all.add(new Measured(watch, watch.stalledNanos() / MILLISECOND, backlog, watch.sentBytes()));
      watchers += watch.stream().watcherCount();
    }
    int limit =
        request.getLimit() == 0 ? Traffic.DEFAULT_LIMIT : Math.min(request.getLimit(), MAX_LIMIT);
    return WatchStreamsResponse.newBuilder()
        .addAllStreams(all.stream().sorted(WORST_FIRST).limit(limit).map(this::describe).toList())
        .setTotalStreams(all.size())
        .setTotalWatchers(watchers)
        .build();
  }

  /// Returns up to `count` watchers that are behind, the furthest first.
  private List<Behind> furthestBehind(OpenWatch watch, int count) {
    Comparator<Behind> byRevisions = Comparator.comparingLong(Behind::revisions);
    PriorityQueue<Behind> furthest = new PriorityQueue<>(byRevisions);
    watch.stream()
        .forEachBehind(
            (key, end, firstUnsent, _) -> {
              if (firstUnsent <= revision) {
                furthest.add(new Behind(new RequestedRange(key, end), revision + 1 - firstUnsent));
                if (furthest.size() > count) {
                  furthest.remove();
                }
              }
            });
    return furthest.stream().sorted(byRevisions.reversed()).toList();
  }

  private WatchStreamInfo describe(Measured measured) {
    OpenWatch watch = measured.watch;
    List<Behind> ranges = new ArrayList<>(furthestBehind(watch, MAX_RANGES));
    watch.stream().forSomeRanges(2 * MAX_RANGES, (key, end) -> addIfRoom(ranges, key, end));
    WatchStreamInfo.Builder info =
        WatchStreamInfo.newBuilder()
            .setAddress(watch.address())
            .setUser(RequestText.cut(watch.user(), RequestedRange.MAX_BYTES))
            .setWatchers(watch.stream().watcherCount())
            .setBacklogRevisions(measured.backlog)
            .setStalledMillis(measured.stalledMillis)
            .setSentBytes(measured.sentBytes)
            .setAgeMillis(Math.max(0, nowNanos - watch.openedNanos()) / MILLISECOND);
    for (Behind behind : ranges) {
      info.addRanges(
          WatchedRange.newBuilder()
              .setKey(RequestedRange.shortCopy(behind.range.key()))
              .setRangeEnd(RequestedRange.shortCopy(behind.range.end()))
              .setBacklogRevisions(behind.revisions));
    }
    return info.build();
  }

  private static void addIfRoom(List<Behind> ranges, ByteString key, ByteString end) {
    RequestedRange range = new RequestedRange(key, end);
    if (ranges.size() < MAX_RANGES && ranges.stream().noneMatch(one -> one.range.equals(range))) {
      ranges.add(new Behind(range, 0));
    }
  }
}
