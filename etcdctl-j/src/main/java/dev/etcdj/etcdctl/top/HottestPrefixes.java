package dev.etcdj.etcdctl.top;

import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.inspect.ClusterInspector;
import dev.etcdj.etcdctl.inspect.MemberInspector;
import dev.etcdj.etcdctl.inspect.Reply;
import dev.etcdj.etcdctl.top.ClusterReading.PrefixRate;
import dev.etcdj.proto.etcdjpb.TopEntry;
import dev.etcdj.proto.etcdjpb.TopRequest;
import dev.etcdj.proto.etcdjpb.TopResponse;
import dev.etcdj.proto.text.KeySeparators;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Finds the prefixes with the most writes. It adds up the members' own counts. If a member does
/// not count, it watches all keys on that member instead, which shows the writes of all members.
/// Thread: safe.
final class HottestPrefixes implements AutoCloseable {
  private static final int SHOWN = 10;

  /// Members rank by reads and writes together, so many more are fetched than are shown.
  private static final int FETCHED = 1_000;

  private final long depth;
  private @Nullable PrefixWatch watch;

  /// @param depth the number of segments in a prefix; 0 finds none
  HottestPrefixes(long depth) {
    this.depth = depth;
  }

  synchronized List<PrefixRate> read(List<MemberInspector> members) {
    if (depth <= 0) {
      return List.of();
    }
    List<Reply<TopResponse>> replies = ClusterInspector.ask(members, HottestPrefixes::prefixes);
    List<MemberInspector> uncounted =
        replies.stream().filter(Reply::isUnsupported).map(Reply::member).toList();
    if (watch != null && !uncounted.contains(watch.member())) {
      close();
    }
    if (uncounted.isEmpty()) {
      return sum(replies.stream().filter(Reply::isOk).map(Reply::get).toList(), depth);
    }
    if (watch == null) {
      watch = new PrefixWatch(uncounted.getFirst(), depth);
    }
    PrefixWatch.Writes writes = watch.take(SHOWN);
    return writes.hottest().stream()
        .map(count -> new PrefixRate(count.prefix(), count.changes() / writes.seconds()))
        .toList();
  }

  static List<PrefixRate> sum(List<TopResponse> responses, long depth) {
    Map<ByteString, Double> rates = new HashMap<>();
    for (TopResponse response : responses) {
      List<ByteString> sums =
          response.getEntriesList().stream()
              .filter(TopEntry::getSum)
              .map(TopEntry::getName)
              .toList();
      for (TopEntry entry : response.getEntriesList()) {
        ByteString prefix = PrefixCounts.prefixOf(entry.getName(), depth);
        double rate = recentWrites(entry, response);
        if (rate > 0 && sums.stream().noneMatch(sum -> includes(sum, entry.getName(), prefix))) {
          rates.merge(prefix, rate, Double::sum);
        }
      }
    }
    return rates.entrySet().stream()
        .map(entry -> new PrefixRate(entry.getKey(), entry.getValue()))
        .sorted(Comparator.comparingDouble(PrefixRate::writesPerSecond).reversed())
        .limit(SHOWN)
        .toList();
  }

  /// Whether the entry `sum` is added to `prefix` and counts the writes of `name` already.
  private static boolean includes(ByteString sum, ByteString name, ByteString prefix) {
    return sum.startsWith(prefix) && name.startsWith(sum) && name.size() > sum.size();
  }

  /// A member tells reads from writes only for the whole window, so their ratio is taken from it.
  private static double recentWrites(TopEntry entry, TopResponse response) {
    return RequestRanking.perSecond(entry.getRecentRequests(), response.getRecentMillis())
        * entry.getWrites()
        / Math.max(1, entry.getReads() + entry.getWrites());
  }

  /// Members count all keys without a separator under the empty prefix; here each stands for
  /// itself.
  private static TopResponse prefixes(MemberInspector member) {
    TopResponse top = member.top(TopRequest.Group.PREFIX, TopRequest.Order.REQUESTS, FETCHED);
    List<TopEntry> entries = new ArrayList<>(top.getEntriesList());
    if (!entries.removeIf(entry -> entry.getName().isEmpty())) {
      return top;
    }
    member.top(TopRequest.Group.KEY, TopRequest.Order.REQUESTS, FETCHED).getEntriesList().stream()
        .filter(key -> KeySeparators.prefixLength(key.getName(), 1, Integer.MAX_VALUE) == 0)
        .forEach(entries::add);
    return top.toBuilder().clearEntries().addAllEntries(entries).build();
  }

  @Override
  public synchronized void close() {
    if (watch != null) {
      watch.close();
      watch = null;
    }
  }
}
