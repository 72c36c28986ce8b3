package dev.etcdj.etcdctl.command;

import dev.etcdj.client.Client;
import dev.etcdj.client.cluster.ClusterMember;
import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.client.transport.CallSettings;
import dev.etcdj.client.transport.Endpoint;
import dev.etcdj.client.transport.TlsOptions;
import dev.etcdj.etcdctl.text.ErrorText;
import dev.etcdj.etcdctl.top.ClusterReading;
import dev.etcdj.etcdctl.top.ClusterReading.MemberReading;
import dev.etcdj.etcdctl.top.MetricsPage;
import dev.etcdj.etcdctl.top.PrefixCounts;
import dev.etcdj.etcdctl.top.PrefixCounts.PrefixCount;
import dev.etcdj.proto.status.EtcdException;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Asks all members of a cluster at once how they are: by the Status call, and by their `/metrics`.
/// Thread: one at a time.
final class ClusterReader {
  private final Client client;
  private final CallSettings settings;
  private final Duration patience;
  private final @Nullable TlsOptions tls;
  private final MetricsClient metrics;
  private final List<String> endpoints;
  private final PrefixCounts prefixes;

  /// Where members answer that were named by the user. What they announce may not be reachable from
  /// here, as through a tunnel.
  private final Map<Long, String> given = new HashMap<>();

  private List<ClusterMember> members = List.of();

  /// @param patience how long a member may take to answer
  /// @param prefixes taken with each reading
  ClusterReader(Session session, Duration patience, PrefixCounts prefixes) {
    this.prefixes = prefixes;
    this.client = session.client();
    this.settings = client.settings().withTimeout(patience);
    this.patience = patience;
    this.tls = session.tls();
    this.metrics = new MetricsClient(tls);
    this.endpoints = session.endpoints();
  }

  /// Asks them.
  ///
  /// @throws dev.etcdj.etcdctl.console.Failure when nobody has ever told who they are
  ClusterReading read() {
    boolean first = members.isEmpty();
    try {
      // What the asked member knows will do: a cluster without a leader is to be seen, too.
      members =
          Session.get((first ? client.cluster() : client.cluster().with(settings)).members(true))
              .members();
    } catch (EtcdException e) {
      if (first) {
        throw Session.failure(e);
      }
      // Those known so far are asked again.
    }
    if (first) {
      findGiven();
    }
    Instant time = Instant.now();
    long nanos = System.nanoTime();
    List<PrefixCount> hottest = prefixes.takeHottest();
    List<CompletableFuture<MemberReading>> asked = members.stream().map(this::ask).toList();
    return new ClusterReading(
        time, nanos, asked.stream().map(CompletableFuture::join).toList(), hottest);
  }

  private void findGiven() {
    Map<String, CompletableFuture<StatusResponse>> asked = new HashMap<>();
    for (String endpoint : endpoints) {
      String address = address(endpoint);
      long announcing =
          members.stream()
              .flatMap(member -> member.clientUrls().stream().distinct())
              .filter(url -> address(url).equals(address))
              .count();
      // Members that announce a loopback address may all announce the same one.
      if (announcing != 1) {
        asked.put(endpoint, status(endpoint));
      }
    }
    asked.forEach(
        (endpoint, answer) -> {
          try {
            given.put(Session.get(answer).header().memberId(), endpoint);
          } catch (EtcdException e) {
            // Whose it is remains unknown; the member is asked where it announces itself.
          }
        });
  }

  private static String address(String text) {
    Endpoint endpoint = Endpoint.parse(text);
    return endpoint.socketFile().orElse(endpoint.authority());
  }

  private CompletableFuture<StatusResponse> status(String endpoint) {
    return client.maintenance().with(settings).status(endpoint);
  }

  private CompletableFuture<MemberReading> ask(ClusterMember member) {
    String endpoint =
        given.getOrDefault(
            member.id(), member.clientUrls().isEmpty() ? "" : member.clientUrls().getFirst());
    if (endpoint.isEmpty()) {
      return CompletableFuture.completedFuture(
          new MemberReading(member, "", null, MetricsPage.EMPTY, ""));
    }
    CompletableFuture<StatusResponse> status = status(endpoint);
    return CompletableFuture.supplyAsync(
        () -> reading(member, endpoint, status), Thread::startVirtualThread);
  }

  private MemberReading reading(
      ClusterMember member, String endpoint, CompletableFuture<StatusResponse> asked) {
    MetricsPage page = MetricsPage.EMPTY;
    String noMetrics = "";
    try {
      page = MetricsPage.parse(metrics.text(metricsUrl(endpoint), patience));
    } catch (ConnectException e) {
      // The other question would wait for the member until the time is up.
      asked.cancel(true);
      return new MemberReading(member, endpoint, null, page, String.valueOf(e.getMessage()));
    } catch (IOException e) {
      noMetrics = "no metrics: " + EndpointDiagnosis.cause(e);
    }
    StatusResponse status;
    try {
      status = Session.get(asked);
    } catch (EtcdException e) {
      return new MemberReading(member, endpoint, null, page, ErrorText.of(e));
    }
    long answering = status.header().memberId();
    return answering == member.id()
        ? new MemberReading(member, endpoint, status, page, noMetrics)
        : new MemberReading(
            member,
            endpoint,
            null,
            MetricsPage.EMPTY,
            "member " + Long.toHexString(answering) + " answers at its endpoint");
  }

  private String metricsUrl(String text) throws IOException {
    Endpoint endpoint = Endpoint.parse(text);
    if (endpoint.socketFile().isPresent()) {
      throw new IOException("they are not read from a Unix domain socket");
    }
    boolean secure =
        endpoint.tls() == Endpoint.Tls.ON || (endpoint.tls() == Endpoint.Tls.UNSAID && tls != null);
    return (secure ? "https://" : "http://") + endpoint.authority() + "/metrics";
  }
}
