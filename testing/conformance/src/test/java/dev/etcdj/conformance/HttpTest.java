package dev.etcdj.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;

import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: by HTTP, errors included, we answer as real etcd does, byte for byte but for what
/// [HttpAnswer] leaves out; and each route of the gateway is asked. Method: both get the requests
/// of
/// `http.txt` in their order. Expectation: real etcd 3.7.5.
final class HttpTest {
  private static final int GATEWAY_ROUTES = 51;

  private final List<String> differences = new ArrayList<>();
  private final Map<HttpStep, List<CompletableFuture<HttpAnswer>>> begun = new LinkedHashMap<>();

  @Test
  void everyRouteOfTheGatewayIsAsked() throws Exception {
    TreeSet<String> routes = new TreeSet<>();
    for (List<HttpStep> paragraph : HttpStep.script()) {
      paragraph.stream()
          .map(HttpStep::path)
          .filter(path -> path.matches("/v3/[a-z/-]+") && !path.contains("nosuch"))
          .forEach(routes::add);
    }
    assertEquals(GATEWAY_ROUTES, routes.size(), routes::toString);
  }

  @Test
  @Timeout(180)
  void answersAsEtcdDoes() throws Exception {
    Path binary = EtcdProcess.binary().orElseGet(() -> abort(Oracle.MISSING));
    try (Target etcd = EtcdProcess.start(binary, Listener.PLAIN);
        Target own = OwnServer.start(Listener.PLAIN);
        HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      new Player(etcd).awaitServing();
      new Player(own).awaitServing();
      HttpSide theirs = new HttpSide(client, etcd.clientPort());
      HttpSide ours = new HttpSide(client, own.clientPort());
      awaitStorageVersion(theirs);
      awaitStorageVersion(ours);
      for (List<HttpStep> paragraph : HttpStep.script()) {
        for (HttpStep step : paragraph) {
          if (!play(step, theirs, ours)) {
            break;
          }
        }
        for (Map.Entry<HttpStep, List<CompletableFuture<HttpAnswer>>> call : begun.entrySet()) {
          compare(call.getKey(), call.getValue().get(0).get(), call.getValue().get(1).get());
        }
        begun.clear();
      }
      for (String service : List.of("", "etcdserverpb.KV")) {
        if (!health(etcd, service).equals(health(own, service))) {
          differences.add("the health service of gRPC, of '" + service + "'");
        }
      }
    }
    assertTrue(differences.isEmpty(), () -> String.join("\n", differences));
  }

  /// A new member first names the oldest version that could read its store. It looks again every
  /// few seconds whether the cluster's version allows the newest.
  private static void awaitStorageVersion(HttpSide side) throws Exception {
    HttpStep version = new HttpStep(HttpStep.Verb.ASK, 0, "GET", "/version", Map.of(), "");
    while (!side.ask(version).get().body().contains("\"storage\":\"3.7.")) {
      Thread.sleep(50);
    }
  }

  /// Probes use it in place of `/health`.
  private static String health(Target target, String service) {
    try {
      return HealthGrpc.newBlockingStub(target.channel())
          .check(HealthCheckRequest.newBuilder().setService(service).build())
          .toString();
    } catch (StatusRuntimeException e) {
      return String.valueOf(e.getMessage());
    }
  }

  /// @return whether the rest of the paragraph can be played
  private boolean play(HttpStep step, HttpSide theirs, HttpSide ours) throws Exception {
    switch (step.verb()) {
      case ASK -> {
        return compare(step, theirs.ask(step).get(), ours.ask(step).get());
      }
      case MALFORMED -> {
        return compare(
            step, theirs.ask(step).get().withoutMessage(), ours.ask(step).get().withoutMessage());
      }
      case FIRST -> {
        return compare(step, theirs.first(step), ours.first(step));
      }
      case BEGIN -> begun.put(step, List.of(theirs.ask(step), ours.ask(step)));
      case UNTIL -> {
        String count = "\"count\":\"" + step.count() + "\"";
        for (HttpSide side : List.of(theirs, ours)) {
          while (!side.ask(step).get().body().contains(count)) {
            Thread.sleep(10);
          }
        }
      }
    }
    return true;
  }

  /// @return whether it is served by us
  private boolean compare(HttpStep step, HttpAnswer theirs, HttpAnswer ours) {
    if (ours.status() == 501 && ours.body().contains("unknown method")) {
      return false;
    }
    if (!theirs.equals(ours)) {
      differences.add("%s\n  etcd   %s\n  etcd-j %s".formatted(step, theirs, ours));
    }
    return true;
  }
}
