package dev.etcdj.server.embed;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static dev.etcdj.server.integration.TestMember.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: an application's registry shows an embedded member's metrics for as long as the
/// member runs, and cannot stop the member. Method: real members and Micrometer's Prometheus
/// registry, which is the strictest about names and tags.
class PublishedMetricsTest {
  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT).throwExceptionOnRegistrationFailure();

  @Test
  void countersGaugesAndHistogramsFollowTheMember() throws Exception {
    try (EtcdServer server = EtcdServer.builder().start()) {
      server.metrics().bindTo(registry);
      server.metrics().bindTo(registry);
      put(server);
      assertEquals(1, registry.get("etcd.mvcc.put.total").functionCounter().count());
      assertEquals(1, registry.get("etcd.server.has.leader").tag("member", "m0").gauge().value());
      // This series begins with the put, and must not miss it.
      Timer puts =
          registry.get("etcd.server.apply.duration").tags("op", "Put", "success", "true").timer();
      await(() -> puts.count() == 1);
      String text = registry.scrape();
      String fsyncs = "etcd_disk_wal_fsync_duration_seconds_bucket{member=\"m0\",le=\"8.192\"} ";
      assertTrue(text.contains(fsyncs) && !text.contains(fsyncs + "0\n"), text);
      assertFalse(text.contains("process_"), text);
    }
    assertEquals(List.of(), registry.getMeters());
  }

  @Test
  void everyMetricOfTheMemberIsAccepted() throws Exception {
    try (EtcdServer server = EtcdServer.builder().start()) {
      put(server);
      List<String> types =
          server.running().metrics().print().lines().filter(l -> l.startsWith("# TYPE ")).toList();
      server.metrics().bindTo(registry);
      for (String line : types) {
        String name = line.split(" ", -1)[2].replace('_', '.');
        if (line.endsWith(" histogram")) {
          name = name.replaceFirst("\\.(milli)?seconds$", "");
        }
        boolean isAboutTheProcess = name.matches("(jvm|process|os|promhttp)\\..*");
        assertEquals(isAboutTheProcess, registry.find(name).meters().isEmpty(), line);
      }
      assertTrue(registry.scrape().contains("etcd_debugging_lease_ttl"));
    }
  }

  @Test
  void membersShareARegistryByTheirNames() throws Exception {
    try (EtcdCluster cluster = EtcdServer.builder().withoutSockets().startCluster(2);
        EtcdServer namesake = EtcdServer.builder().withoutSockets().start()) {
      cluster.member(0).metrics().bindTo(registry);
      cluster.member(1).metrics().bindTo(registry);
      assertEquals(2, registry.get("etcd.server.is.leader").gauges().size());
      assertThrows(IllegalStateException.class, () -> namesake.metrics().bindTo(registry));
      cluster.stop(0);
      assertEquals("m1", registry.get("etcd.server.is.leader").gauge().getId().getTag("member"));
      namesake.metrics().bindTo(registry);
      assertEquals(2, registry.get("etcd.server.is.leader").gauges().size());
    }
  }

  @Test
  void seriesComeAndGoWithoutAScrape(@TempDir Path folder) throws Exception {
    Path file = folder.resolve("quotas.yaml");
    Files.writeString(file, "quotas: [{prefix: a, mode: enforce, keys: 7}]");
    try (EtcdServer server =
        EtcdServer.builder()
            .settings(config -> config.limits(limits -> limits.prefixQuotaFile(file)))
            .start()) {
      server.metrics().bindTo(registry);
      assertEquals(7, registry.get("etcdj.quota.limit").tag("prefix", "a").gauge().value());
      Path next = folder.resolve("next.yaml");
      Files.writeString(next, "quotas: [{prefix: other, mode: enforce, keys: 8}]");
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
      await(() -> registry.find("etcdj.quota.limit").tag("prefix", "a").gauge() == null);
      assertEquals(8, registry.get("etcdj.quota.limit").tag("prefix", "other").gauge().value());
    }
  }

  @Test
  void aRegistryThatThrowsDoesNotStopTheMember() throws Exception {
    MeterFilter refusesPuts =
        new MeterFilter() {
          @Override
          public Meter.Id map(Meter.Id id) {
            if ("Put".equals(id.getTag("op"))) {
              throw new IllegalArgumentException("refused");
            }
            return id;
          }
        };
    registry.config().meterFilter(refusesPuts);
    try (EtcdServer server = EtcdServer.builder().start()) {
      server.metrics().bindTo(registry);
      put(server);
      put(server);
      assertFalse(server.failure().isDone());
      assertNull(registry.find("etcd.server.apply.duration").tag("op", "Put").timer());
    }
  }

  private static void put(EtcdServer server) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(server.clientAddresses().getFirst()).usePlaintext().build();
    try {
      KVGrpc.newBlockingStub(channel)
          .put(PutRequest.newBuilder().setKey(copyFromUtf8("a")).build());
    } finally {
      channel.shutdownNow();
    }
  }
}
