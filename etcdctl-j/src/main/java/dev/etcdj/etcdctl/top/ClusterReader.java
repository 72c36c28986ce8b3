package dev.etcdj.etcdctl.top;

import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.etcdctl.inspect.ClusterInspector;
import dev.etcdj.etcdctl.inspect.MemberInspector;
import dev.etcdj.etcdctl.inspect.MetricsPage;
import dev.etcdj.etcdctl.inspect.Reply;
import dev.etcdj.etcdctl.top.ClusterReading.MemberReading;
import dev.etcdj.etcdctl.top.ClusterReading.PrefixRate;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Reads the status and the metrics of all members at the same time.
/// Thread: one at a time.
public final class ClusterReader implements AutoCloseable {
  private final ClusterInspector cluster;
  private final HottestPrefixes prefixes;

  /// Creates a reader that ranks no prefixes, and so need not be closed.
  public ClusterReader(ClusterInspector cluster) {
    this(cluster, 0);
  }

  /// @param prefixDepth the number of segments in a prefix; 0 ranks no prefixes
  public ClusterReader(ClusterInspector cluster, long prefixDepth) {
    this.cluster = cluster;
    this.prefixes = new HottestPrefixes(prefixDepth);
  }

  /// Asks the members.
  ///
  /// @throws dev.etcdj.proto.status.EtcdException if no member has ever sent the member list
  public ClusterReading read() {
    List<MemberInspector> members = cluster.members();
    Instant time = Instant.now();
    long nanos = System.nanoTime();
    CompletableFuture<List<PrefixRate>> hottest =
        CompletableFuture.supplyAsync(() -> prefixes.read(members), Thread::startVirtualThread);
    List<MemberReading> readings =
        ClusterInspector.ask(members, ClusterReader::reading).stream().map(Reply::get).toList();
    return new ClusterReading(time, nanos, readings, hottest.join());
  }

  private static MemberReading reading(MemberInspector member) {
    if (member.endpoint().isEmpty()) {
      return new MemberReading(member.member(), "", null, MetricsPage.EMPTY, "");
    }
    CompletableFuture<Reply<StatusResponse>> asked =
        CompletableFuture.supplyAsync(
            () -> Reply.of(member, MemberInspector::status), Thread::startVirtualThread);
    Reply<MetricsPage> metrics = Reply.of(member, MemberInspector::metrics);
    Reply<StatusResponse> status = asked.join();
    String problem = status.problem();
    if (status.isOk() && !metrics.isOk()) {
      problem = "no metrics: " + metrics.problem();
    }
    // If the status failed for another reason, the metrics may be those of another member.
    MetricsPage page =
        status.isOk() || status.isDenied() ? metrics.orElse(MetricsPage.EMPTY) : MetricsPage.EMPTY;
    return new MemberReading(member.member(), member.endpoint(), status.value(), page, problem);
  }

  @Override
  public void close() {
    prefixes.close();
  }
}
