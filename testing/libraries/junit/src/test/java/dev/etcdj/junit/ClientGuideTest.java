package dev.etcdj.junit;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.blocking.BlockingKv;
import dev.etcdj.client.kv.Compare;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.kv.TxnRequest;
import dev.etcdj.client.telemetry.MicrometerObserver;
import dev.etcdj.client.telemetry.OpenTelemetryObserver;
import dev.etcdj.client.transport.TlsOptions;
import dev.etcdj.client.transport.UnknownOutcomeException;
import dev.etcdj.junit.EmbeddedEtcd.Endpoint;
import dev.etcdj.server.config.TlsConfig;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.testkit.TestAuthority;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.api.OpenTelemetry;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: what `docs/client.md` shows works.
@EmbeddedEtcd
@Timeout(120)
class ClientGuideTest {
  @Test
  void everySnippetIsRun() throws IOException {
    Snippets.assertRun("docs/client.md", getClass());
  }

  @Test
  void firstCalls(@Endpoint String endpoint) throws Exception {
    try (Client client = Client.open(endpoint)) {
      BlockingKv kv = client.blocking().kv();
      kv.put(copyFromUtf8("greeting"), copyFromUtf8("hello"));
      GetResponse found = kv.get(copyFromUtf8("greeting"));
      assertEquals("hello", found.kvs().getFirst().value().toStringUtf8());
    }
  }

  @Test
  void aConditionalChangeAndAFuture(Client client) throws Exception {
    ByteString key = copyFromUtf8("jobs/1");
    ByteString value = copyFromUtf8("print");
    Compare absent = Compare.key(key, Compare.Relation.EQUAL, new Compare.Version(0));
    var create = new TxnRequest(List.of(absent), List.of(PutRequest.of(key, value)), List.of());
    try {
      client.blocking().kv().txn(create);
    } catch (UnknownOutcomeException e) {
      client.blocking().kv().txn(create);
    }
    GetRequest page = GetRequest.of(KeyRange.prefix(copyFromUtf8("jobs/"))).withLimit(100);
    CompletableFuture<List<KeyValue>> jobs = client.kv().get(page).thenApply(GetResponse::kvs);
    assertEquals(value, jobs.get().getFirst().value());
  }

  @Test
  void aTransaction(Client client) throws Exception {
    ByteString key = copyFromUtf8("ticket");
    client.blocking().kv().put(key, copyFromUtf8("41"));
    long ticket =
        client
            .stm()
            .run(
                txn -> {
                  long next =
                      txn.get(key).map(last -> Long.parseLong(last.toStringUtf8()) + 1).orElse(1L);
                  txn.put(key, copyFromUtf8(Long.toString(next)));
                  return next;
                });
    assertEquals(42, ticket);
  }

  @Test
  void aNamespace(Client client) throws Exception {
    Client billing = client.namespace(copyFromUtf8("billing/"));
    billing.blocking().kv().put(copyFromUtf8("rate"), copyFromUtf8("7"));
    assertEquals(1, client.blocking().kv().get(copyFromUtf8("billing/rate")).count());
  }

  @Test
  void tlsAndAUser(@TempDir Path folder) throws Exception {
    File caFile = folder.resolve("ca.pem").toFile();
    File certFile = folder.resolve("cert.pem").toFile();
    File keyFile = folder.resolve("key.pem").toFile();
    TestAuthority authority = new TestAuthority("ca");
    authority.write(caFile.toPath());
    authority.issue("nobody", "127.0.0.1").write(certFile.toPath(), keyFile.toPath());
    Consumer<TlsConfig.Builder> mutual =
        tls ->
            tls.certificate(certFile.toPath(), keyFile.toPath())
                .trustedCa(caFile.toPath())
                .clientCertAuth(true);
    try (EtcdServer server =
        EtcdServer.builder()
            .settings(all -> all.clients(clients -> clients.url("https://127.0.0.1:0").tls(mutual)))
            .start()) {
      String endpoint = server.endpoint();
      String password = "secret";
      ClientConfig config =
          ClientConfig.builder()
              .endpoints(endpoint)
              .tls(new TlsOptions(caFile, certFile, keyFile, false))
              .user("root", password)
              .callTimeout(Duration.ofSeconds(30))
              .build();
      try (Client client = Client.open(config)) {
        client.blocking().auth().addUser("root", password);
        client.blocking().auth().grantRole("root", "root");
        client.blocking().auth().enable();
      }
      // The user counts, not the name in the certificate.
      try (Client client = Client.open(config)) {
        assertEquals(List.of("root"), client.blocking().auth().users().users());
      }
    }
  }

  @Test
  void observers(@Endpoint String endpoint) throws Exception {
    var registry = new SimpleMeterRegistry();
    OpenTelemetry openTelemetry = OpenTelemetry.noop();
    ClientConfig config =
        ClientConfig.builder()
            .endpoints(endpoint)
            .addObserver(new MicrometerObserver(registry))
            .addObserver(new OpenTelemetryObserver(openTelemetry))
            .build();
    try (Client client = Client.open(config)) {
      client.blocking().lease().keepAliveOnce(client.blocking().lease().grant(60).id());
    }
    // A request and a stream; each is recorded just after its caller has the result.
    while (registry.find("etcd.client.calls").timers().size() < 2) {
      Thread.sleep(5);
    }
  }
}
