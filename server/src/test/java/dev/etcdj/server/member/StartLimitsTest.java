package dev.etcdj.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import dev.etcdj.server.admission.memory.MemoryBudget;
import dev.etcdj.server.admission.memory.ProcessMemory;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.convert.DirectoryImport;
import dev.etcdj.testkit.FreePorts;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/// Guarantee: a member serves or fails, and never runs without serving. Method: real members with
/// extreme values of `--max-request-bytes`, and with an exception on the thread that opens the
/// client port.
class StartLimitsTest {
  @TempDir Path folder;
  private URI clientUrl;

  private RunningMember start(int maxRequestBytes) throws Exception {
    clientUrl = URI.create("http://127.0.0.1:" + FreePorts.next());
    List<URI> peer = List.of(URI.create("http://127.0.0.1:" + FreePorts.next()));
    ServerConfig config =
        ServerConfig.builder()
            .identity(
                identity ->
                    identity
                        .name("m")
                        .advertisePeerUrls(peer)
                        .advertiseClientUrls(List.of(clientUrl)))
            .cluster(cluster -> cluster.initialMembers(new LinkedHashMap<>(Map.of("m", peer))))
            .peers(listen -> listen.urls(peer))
            .clients(listen -> listen.urls(List.of(clientUrl)))
            .storage(storage -> storage.dataDir(folder.resolve("data")))
            .limits(limits -> limits.maxRequestBytes(maxRequestBytes))
            .build();
    MemoryBudget memory = new MemoryBudget(new ProcessMemory(72 << 20, 64 << 20));
    return RunningMember.start(config, RunningMember.SYSTEM_CLOCK, DirectoryImport::open, memory);
  }

  private HttpResponse<String> put(int valueBytes) throws Exception {
    String value = Base64.getEncoder().encodeToString(new byte[valueBytes]);
    var body =
        HttpRequest.BodyPublishers.ofString("{\"key\":\"aw==\",\"value\":\"" + value + "\"}");
    try (HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return client.send(
          HttpRequest.newBuilder(clientUrl.resolve("/v3/kv/put")).POST(body).build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1 << 30, Integer.MAX_VALUE})
  void aHugeLimitAllowsATwentyFourthOfTheHeap(int maxRequestBytes) throws Exception {
    try (RunningMember member = start(maxRequestBytes)) {
      member.ready().get(60, TimeUnit.SECONDS);
      assertEquals(200, put((3 << 20) - 100).statusCode());
      String refusal = put(3 << 20).body();
      assertTrue(refusal.contains("etcdserver: request is too large"), refusal);
    }
  }

  @Test
  void aTinyLimitIsOnlyForClients() throws Exception {
    try (RunningMember member = start(1)) {
      member.ready().get(60, TimeUnit.SECONDS);
      assertEquals(400, put(1).statusCode());
    }
  }

  @Test
  void anExceptionWhileTheClientPortOpensFailsTheMember() throws Exception {
    RuntimeException planted = new IllegalStateException("planted");
    AtomicBoolean thrown = new AtomicBoolean();
    TurboFilter fault =
        new TurboFilter() {
          @Override
          public FilterReply decide(
              Marker marker,
              Logger logger,
              Level level,
              String text,
              Object[] values,
              Throwable t) {
            if (Thread.currentThread().getName().equals("serve-clients")
                && logger.getName().equals(ClientListener.class.getName())
                && !thrown.getAndSet(true)) {
              throw planted;
            }
            return FilterReply.NEUTRAL;
          }
        };
    LoggerContext logs = (LoggerContext) LoggerFactory.getILoggerFactory();
    logs.addTurboFilter(fault);
    try (RunningMember member = start(1 << 20)) {
      assertSame(planted, member.failure().get(60, TimeUnit.SECONDS));
    } finally {
      logs.getTurboFilterList().remove(fault);
    }
  }
}
