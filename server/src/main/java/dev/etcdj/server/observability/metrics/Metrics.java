package dev.etcdj.server.observability.metrics;

import com.google.common.base.Splitter;
import com.google.common.base.Suppliers;
import dev.etcdj.server.admission.quota.PrefixQuotas;
import dev.etcdj.server.config.Version;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.HealthCounts;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.http.Route;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.ObjDoubleConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.zip.GZIPOutputStream;

/// Everything a member counts. Made once per member; groups hold the single metrics.
public final class Metrics implements HealthCounts, AutoCloseable {
  private static final String CONTENT_TYPE =
      "text/plain; version=0.0.4; charset=utf-8; escaping=underscores";
  private static final Set<String> WRITE_TYPES = Set.of("Put", "DeleteRange", "Txn");

  private final Registry registry = new Registry();
  // Made at the first use, so that it adds nothing to a member's start.
  private final Supplier<PrometheusText> text =
      Suppliers.memoize(() -> PrometheusText.of(registry))::get;
  private final PrometheusMeterRegistry jvm = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final JvmGcMetrics gc = new JvmGcMetrics();
  private final ServerMetrics server;
  private final StorageMetrics storage;
  private final NetworkMetrics network;
  private final GrpcMetrics grpc;
  private final ConnectionMetrics connections;
  private final List<Runnable> beforeScrape = new CopyOnWriteArrayList<>();
  private final Counter scrapes;
  private final Gauge scrapesInFlight;

  // Set while the member is put together.
  private Supplier<List<PrefixQuotas.Use>> quotaUses = List::of;

  /// Facts about the member that show as labels.
  ///
  /// @param apiVersion the etcd version it reports, e.g. `3.7.1`
  /// @param ownVersion its own
  /// @param clusterVersion major and minor, empty until decided; asked for at each scrape
  /// @param features state of the feature gates by name, each with its stage behind a slash
  /// @param extensive also times every gRPC call (`--metrics=extensive`)
  public record About(
      long self,
      String apiVersion,
      String ownVersion,
      Supplier<String> clusterVersion,
      Map<String, Boolean> features,
      boolean extensive) {
    public About {
      features = Map.copyOf(features);
    }
  }

  public Metrics(About about, LongSupplier nanoClock) {
    server = new ServerMetrics(registry);
    storage = new StorageMetrics(registry);
    network = new NetworkMetrics(registry, about.self);
    grpc = new GrpcMetrics(registry, network, about.extensive, nanoClock);
    connections = new ConnectionMetrics(registry);
    new ProcessMetrics(registry);
    addFacts(about);
    scrapes =
        registry
            .counters(
                "promhttp_metric_handler_requests_total",
                "Total number of scrapes by HTTP status code.",
                "code")
            .with("200");
    scrapesInFlight =
        registry.gauge(
            "promhttp_metric_handler_requests_in_flight",
            "Current number of scrapes being served.");
    gc.bindTo(jvm);
    new JvmMemoryMetrics().bindTo(jvm);
    new JvmThreadMetrics().bindTo(jvm);
  }

  private void addFacts(About about) {
    registry.info(
        "etcd_server_version",
        "Which version is running. 1 for 'server_version' label with current version.",
        "server_version",
        about::apiVersion);
    registry.info(
        "etcd_server_go_version",
        "Which Go version server is running with. 1 for 'server_go_version' label with current"
            + " version.",
        "server_go_version",
        () -> "java" + Runtime.version().feature());
    registry.info(
        "etcd_server_id",
        "Server or member ID in hexadecimal format. 1 for 'server_id' label with current ID.",
        "server_id",
        () -> Long.toHexString(about.self));
    registry.info(
        "etcd_cluster_version",
        "Which version is running. 1 for 'cluster_version' label with current cluster version",
        "cluster_version",
        about.clusterVersion);
    registry
        .gauges(
            "etcdj_version",
            "Which version of this implementation is running.",
            "version",
            "commit")
        .with(about.ownVersion, Version.COMMIT)
        .set(1);
    Vec<Gauge> features =
        registry.gauges(
            "etcd_server_feature_enabled",
            "Whether or not a feature is enabled. 1 is enabled, 0 is not.",
            "name",
            "stage");
    new TreeMap<>(about.features)
        .forEach(
            (feature, enabled) -> {
              int slash = feature.indexOf('/');
              String name = slash < 0 ? feature : feature.substring(0, slash);
              String stage = slash < 0 ? "" : feature.substring(slash + 1);
              features.with(name, stage).set(enabled ? 1 : 0);
            });
  }

  /// What `docs/metrics.md` lists.
  List<Registry.Family> families() {
    return registry.families();
  }

  Registry registry() {
    return registry;
  }

  public void add(BackupMetrics backup) {
    backup.addTo(registry);
  }

  public void add(QuotaMetrics quotas) {
    quotas.addTo(registry);
    quotaUses = quotas.uses();
  }

  /// Returns the figures of the quotas by prefix; none without a quota file.
  public List<PrefixQuotas.Use> quotaUses() {
    return quotaUses.get();
  }

  public ServerMetrics server() {
    return server;
  }

  public StorageMetrics storage() {
    return storage;
  }

  /// Also what the peer transport counts with.
  public NetworkMetrics network() {
    return network;
  }

  /// Also the tracer of the client port.
  public GrpcMetrics grpc() {
    return grpc;
  }

  /// Returns the nanoseconds of the puts, deletions and transactions that this member proposed.
  public Distribution writeDurations() {
    List<Distribution> writes = new ArrayList<>();
    server.requestDuration.each(
        (labels, histogram) -> {
          if (WRITE_TYPES.contains(labels.getFirst())) {
            writes.add(histogram.distribution());
          }
        });
    return writes.stream().reduce(Distribution.EMPTY, Distribution::plus);
  }

  /// Returns how long the garbage collector has paused the process since the member started.
  public long gcPauseMillis() {
    return (long)
        jvm.find("jvm.gc.pause").timers().stream()
            .mapToDouble(timer -> timer.totalTime(TimeUnit.MILLISECONDS))
            .sum();
  }

  /// Returns the resident memory of the process, or 0 if it is not known.
  public long residentBytes() {
    return (long) ProcessMetrics.residentBytes();
  }

  /// What the connections of one port are counted with.
  public ConnectionCounts connections(String port) {
    return connections.of(port);
  }

  @Override
  public void health(boolean healthy) {
    (healthy ? server.healthSuccess : server.healthFailures).increment();
  }

  @Override
  public void check(String endpoint, String name, boolean passed) {
    server.healthcheck.with(endpoint, name).set(passed ? 1 : 0);
    server.healthchecks.with(endpoint, name, passed ? "success" : "error").increment();
  }

  /// Runs `action` before each scrape: for values that nobody keeps up to date meanwhile.
  public void beforeScrape(Runnable action) {
    beforeScrape.add(action);
  }

  /// Brings at least the metrics with these names up to date.
  void refresh(Predicate<String> names) {
    beforeScrape.forEach(Runnable::run);
    registry.refresh(names);
  }

  /// All metrics as Prometheus text.
  public String print() {
    refresh(_ -> true);
    StringBuilder out = new StringBuilder(256 << 10);
    grpc.addZeros(text.get());
    text.get().print(_ -> true, out);
    return out.append(jvm.scrape()).toString();
  }

  /// Passes each series of these metrics, with its labels, to `action`. It leaves out counters that
  /// are 0.
  public void forEachSeries(Set<String> names, ObjDoubleConsumer<String> action) {
    refresh(names::contains);
    StringBuilder lines = new StringBuilder();
    text.get().print(names::contains, lines);
    boolean isCounter = false;
    for (String line : Splitter.on('\n').omitEmptyStrings().split(lines)) {
      if (line.startsWith("#")) {
        isCounter = line.endsWith(" " + Registry.COUNTER);
      } else if (!isCounter || !line.endsWith(" 0")) {
        int space = line.lastIndexOf(' ');
        action.accept(line.substring(0, space), Double.parseDouble(line.substring(space + 1)));
      }
    }
  }

  /// Serves `/metrics`, by any method. Printing takes long enough to have a thread of its own.
  public Route route(Executor executor) {
    return new Route.Buffered(
        64 << 10,
        call -> {
          String accepted = call.header("Accept-Encoding");
          boolean zipped = accepted != null && accepted.contains("gzip");
          return CompletableFuture.supplyAsync(() -> scrape(zipped), executor);
        });
  }

  private HttpReply scrape(boolean zipped) {
    scrapesInFlight.add(1);
    try {
      byte[] page = print().getBytes(StandardCharsets.UTF_8);
      return zipped
          ? HttpReply.of(200, CONTENT_TYPE, zip(page)).with("Content-Encoding", "gzip")
          : HttpReply.of(200, CONTENT_TYPE, page);
    } finally {
      scrapesInFlight.add(-1);
      scrapes.increment();
    }
  }

  private static byte[] zip(byte[] text) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(text.length / 8);
    try (GZIPOutputStream out = new GZIPOutputStream(bytes)) {
      out.write(text);
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return bytes.toByteArray();
  }

  @Override
  public void close() {
    gc.close();
    jvm.close();
  }
}
