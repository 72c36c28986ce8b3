package dev.etcdj.server.membership.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.testkit.ImpostorServer;
import dev.etcdj.testkit.TestAuthority;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a discovery endpoint may have a host name with an underscore, as in etcd, and the
/// name may appear late. Method: a real member with TLS is the registry; the test resolves the
/// names.
@Timeout(120)
class MemberRegistryTest {
  private static final String HOST = "compose_registry_1";

  private final AtomicInteger lookups = new AtomicInteger();
  private @TempDir Path folder;

  @Test
  void aHostWithAnUnderscoreIsResolvedAndVerified() throws Exception {
    TestAuthority authority = new TestAuthority("ca");
    authority.write(folder.resolve("ca.pem"));
    authority.issue("registry", HOST).write(folder.resolve("pem"), folder.resolve("key"));
    try (EtcdServer server = startRegistry()) {
      server.ready().get(60, TimeUnit.SECONDS);
      int port = server.clientAddresses().getFirst().getPort();
      try (MemberRegistry registry = connect(HOST + ":" + port)) {
        registry.put("k", "v");
        assertEquals("v", registry.get("k").getKvs(0).getValue().toStringUtf8());
      }
    }
  }

  @Test
  void aRegistryWithoutACertificateIsRefused() throws Exception {
    new TestAuthority("ca").write(folder.resolve("ca.pem"));
    try (ImpostorServer server = ImpostorServer.withoutCertificate();
        MemberRegistry registry = connect(HOST + ":" + server.port())) {
      // The call waits for a connection until the registry is closed.
      Thread.ofPlatform().daemon().start(new FutureTask<>(() -> registry.get("k")));
      assertTrue(server.wasRefused());
    }
  }

  /// The first lookup fails.
  private InetAddress[] lookUp(String host) throws UnknownHostException {
    if (lookups.getAndIncrement() == 0 || !host.equals(HOST)) {
      throw new UnknownHostException(host);
    }
    return new InetAddress[] {InetAddress.ofLiteral("127.0.0.1")};
  }

  private MemberRegistry connect(String endpoint) throws Exception {
    ServerConfig config =
        ServerConfig.builder()
            .cluster(
                cluster ->
                    cluster.registry(
                        it ->
                            it.token("t")
                                .endpoints(List.of(endpoint))
                                .ca(folder.resolve("ca.pem").toString())
                                .dialNanos(TimeUnit.SECONDS.toNanos(60))
                                .requestNanos(TimeUnit.SECONDS.toNanos(60))))
            .build();
    return new MemberRegistry(Objects.requireNonNull(config.cluster().registry()), this::lookUp);
  }

  private EtcdServer startRegistry() throws Exception {
    List<URI> clients = List.of(URI.create("https://127.0.0.1:0"));
    List<URI> peers = List.of(URI.create("http://127.0.0.1:0"));
    return EtcdServer.start(
        ServerConfig.builder()
            .identity(it -> it.advertiseClientUrls(clients).advertisePeerUrls(peers))
            .storage(it -> it.dataDir(folder.resolve("data")))
            .clients(
                it ->
                    it.urls(clients)
                        .tls(tls -> tls.certificate(folder.resolve("pem"), folder.resolve("key"))))
            .peers(it -> it.urls(peers))
            .build());
  }
}
