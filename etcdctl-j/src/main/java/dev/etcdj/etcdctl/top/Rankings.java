package dev.etcdj.etcdctl.top;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.inspect.ClusterInspector;
import dev.etcdj.etcdctl.inspect.MemberInspector;
import dev.etcdj.etcdctl.inspect.Reply;
import dev.etcdj.etcdctl.inspect.Report;
import dev.etcdj.proto.etcdjpb.TopEntry;
import dev.etcdj.proto.etcdjpb.TopRequest;
import dev.etcdj.proto.etcdjpb.TopResponse;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// Reads the rankings of `top --by`.
/// Thread: safe.
public final class Rankings {
  /// How long all keys are watched if no member counts requests.
  private static final Duration SAMPLE = Duration.ofSeconds(2);

  private static final int SAMPLE_PREFIX_DEPTH = 2;

  /// An entry may be small on each member and large in the sum, so more are fetched than shown.
  private static final int MIN_FETCHED = 100;

  private final ClusterInspector cluster;

  /// What is ranked.
  public enum By {
    CLIENT,
    USER,
    PREFIX,
    KEY,
    WATCHER,
    LEASE;

    /// Returns the value of `--by`.
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// Creates the rankings of the members of `cluster`.
  public Rankings(ClusterInspector cluster) {
    this.cluster = cluster;
  }

  /// Reads one ranking. Members that do not respond are named in its notes.
  ///
  /// @param order applies to clients, users, prefixes and keys
  /// @throws Failure if no member provides the ranking
  /// @throws dev.etcdj.proto.status.EtcdException if no member responds
  public Report read(By by, TopRequest.Order order, int limit) {
    return switch (by) {
      case CLIENT, USER, PREFIX, KEY -> requests(by, order, limit);
      case WATCHER -> WatcherRanking.read(cluster, limit);
      case LEASE -> cluster.first(member -> LeaseRanking.read(member, limit));
    };
  }

  private RequestRanking requests(By by, TopRequest.Order order, int limit) {
    TopRequest.Group group = TopRequest.Group.valueOf(by.name());
    int fetched = Math.max(limit, MIN_FETCHED);
    List<Reply<TopResponse>> replies = cluster.askAll(member -> member.top(group, order, fetched));
    List<String> notes = Reply.missing("requests by " + by.word(), replies);
    Map<String, TopResponse> responses = new LinkedHashMap<>();
    replies.stream()
        .filter(Reply::isOk)
        .forEach(reply -> responses.put(reply.member().name(), reply.get()));
    if (!responses.isEmpty()) {
      return RequestRanking.merge(by, order, limit, responses, notes);
    }
    for (Reply<TopResponse> reply : replies) {
      if (reply.isUnsupported() && (by == By.PREFIX || by == By.KEY)) {
        return sample(reply.member(), by, limit);
      }
    }
    boolean unsupported = replies.stream().anyMatch(Reply::isUnsupported);
    throw new Failure(
        Failure.ERROR,
        String.join(" ", notes)
            + (unsupported ? " `top --by prefix` and `top --by key` can count its writes." : ""));
  }

  private static RequestRanking sample(MemberInspector member, By by, int limit) {
    PrefixWatch.Writes writes;
    try (PrefixWatch watch = new PrefixWatch(member, by == By.KEY ? 0 : SAMPLE_PREFIX_DEPTH)) {
      Thread.sleep(SAMPLE);
      if (watch.isRefused()) {
        throw new Failure(
            Failure.ERROR,
            member.name() + " does not count requests, and refused a watch on all keys.");
      }
      writes = watch.take(limit);
    } catch (InterruptedException e) {
      throw Failure.interrupted();
    }
    TopResponse.Builder response =
        TopResponse.newBuilder()
            .setWindowMillis(Math.round(writes.seconds() * 1e3))
            .setTotal(TopEntry.newBuilder().setWrites(writes.total()));
    for (PrefixCounts.PrefixCount count : writes.hottest()) {
      response.addEntriesBuilder().setName(count.prefix()).setWrites(count.changes());
    }
    String note =
        ("%s does not count requests, so all keys were watched for %d s, and it sent every write."
                + " Reads and bytes are missing.")
            .formatted(member.name(), SAMPLE.toSeconds());
    return RequestRanking.merge(
            by,
            TopRequest.Order.REQUESTS,
            limit,
            Map.of(member.name(), response.build()),
            List.of(note))
        .ofWritesOnly();
  }
}
