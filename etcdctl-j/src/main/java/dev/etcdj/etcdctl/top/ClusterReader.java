package dev.etcdj.etcdctl.top;

import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.etcdctl.inspect.ClusterInspector;
import dev.etcdj.etcdctl.inspect.MemberInspector;
import dev.etcdj.etcdctl.inspect.MetricsPage;
import dev.etcdj.etcdctl.inspect.Reply;
import dev.etcdj.etcdctl.top.ClusterReading.MemberReading;
import dev.etcdj.etcdctl.top.ClusterReading.PrefixRate;
import dev.etcdj.proto.etcdjpb.DescribeResponse;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/// Reads the status and the metrics of all members at the same time.
/// Thread: one at a time.
public final class ClusterReader implements AutoCloseable {
  private final ClusterInspector cluster;
  private final HottestPrefixes prefixes;

  /// The IDs of the replicas, by their own word or that of other members, who tell only root. The
  /// member list shows a replica as a learner. Each member's reading adds to it from its own
  /// thread.
  private final Set<Long> replicas = ConcurrentHashMap.newKeySet();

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
        ClusterInspector.ask(members, this::reading).stream()
            .map(Reply::get)
            .map(reading -> isSilentReplica(reading) ? reading.asReplica() : reading)
            .toList();
    replicas.retainAll(
        readings.stream().filter(MemberReading::isReplica).map(one -> one.member().id()).toList());
    return new ClusterReading(time, nanos, readings, hottest.join());
  }

  private boolean isSilentReplica(MemberReading reading) {
    return reading.member().isLearner()
        && reading.metrics().series().isEmpty()
        && replicas.contains(reading.member().id());
  }

  private MemberReading reading(MemberInspector member) {
    if (member.endpoint().isEmpty()) {
      return new MemberReading(member.member(), "", null, MetricsPage.EMPTY, "", false);
    }
    CompletableFuture<Reply<StatusResponse>> asked =
        CompletableFuture.supplyAsync(
            () -> Reply.of(member, MemberInspector::status), Thread::startVirtualThread);
    Reply<DescribeResponse> described = Reply.of(member, MemberInspector::describe);
    Reply<MetricsPage> metrics =
        Reply.of(member, _ -> MetricsPage.parse(member.metricsText(described)));
    Reply<StatusResponse> status = asked.join();
    String problem = status.problem();
    if (status.isOk() && !metrics.isOk()) {
      problem = "no metrics: " + metrics.problem();
    }
    // If the status failed for another reason, the metrics may be those of another member.
    MetricsPage page =
        status.isOk() || status.isDenied() ? metrics.orElse(MetricsPage.EMPTY) : MetricsPage.EMPTY;
    boolean isReplica = page.sum("etcdj_server_is_replica") > 0;
    if (isReplica) {
      replicas.add(member.id());
    }
    replicas.addAll(described.orElse(DescribeResponse.getDefaultInstance()).getReplicasList());
    return new MemberReading(
        member.member(), member.endpoint(), status.value(), page, problem, isReplica);
  }

  @Override
  public void close() {
    prefixes.close();
  }
}
