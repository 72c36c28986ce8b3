package dev.etcdj.client.transport;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.FaultyServer;
import dev.etcdj.client.blocking.BlockingKv;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.x509.SingleKeyManager;
import dev.etcdj.testkit.FreePorts;
import dev.etcdj.testkit.ImpostorServer;
import dev.etcdj.testkit.TestAuthority;
import io.grpc.TlsServerCredentials;
import io.grpc.stub.StreamObserver;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: new connections use renewed files or the application's managers, and a failed
/// handshake is the cause of the call's error. Method: gRPC's own server with mutual TLS.
@Timeout(60)
class TlsOptionsTest {
  private static final ByteString KEY = copyFromUtf8("k");

  @TempDir Path folder;

  @Test
  void renewedFilesAreReadAndUnusableOnesAreNot() throws Exception {
    int port = FreePorts.next();
    issueAll("127.0.0.1");
    try (Client client =
        open(port, new TlsOptions(file("ca"), file("client"), file("client.key"), false))) {
      Files.writeString(folder.resolve("client.key"), "half written");
      try (FaultyServer _ = serve(port)) {
        assertEquals(7, client.kv().get(KEY).get().count());
      }
      issueAll("127.0.0.1");
      try (FaultyServer _ = serve(port)) {
        assertEquals(7, client.kv().get(KEY).get().count());
      }
    }
  }

  @Test
  void theApplicationsManagersAreUsed() throws Exception {
    issueAll("127.0.0.1");
    try (FaultyServer server = serve(FreePorts.next());
        Client client = open(server.port(), managers())) {
      assertEquals(7, client.kv().get(KEY).get().count());
    }
  }

  @Test
  void aCertificateOfAnotherHostIsTheCauseOfTheTimeout() throws Exception {
    issueAll("127.0.0.2");
    try (FaultyServer server = serve(FreePorts.next());
        Client client = open(server.port(), managers())) {
      BlockingKv kv =
          client.with(client.settings().withTimeout(Duration.ofMillis(50))).blocking().kv();
      EtcdException error;
      do { // The first handshake may take longer than a call.
        error = assertThrows(EtcdException.class, () -> kv.get(KEY));
      } while (error.getCause() == null);
      assertEquals(RpcError.CONTEXT_DEADLINE_EXCEEDED.text(), error.text());
      assertInstanceOf(SSLHandshakeException.class, error.getCause());
    }
  }

  @Test
  void aServerWithoutACertificateIsRefused() throws Exception {
    issueAll("127.0.0.1");
    for (TlsOptions tls : List.of(new TlsOptions(file("ca"), null, null, false), managers())) {
      try (ImpostorServer server = ImpostorServer.withoutCertificate();
          Client client = open(server.port(), tls)) {
        var _ = client.kv().get(KEY);
        assertTrue(server.wasRefused());
      }
      try (ImpostorServer server = ImpostorServer.withoutCertificate();
          Socket socket = tls.sockets().createSocket("127.0.0.1", server.port())) {
        assertThrows(IOException.class, () -> socket.getOutputStream().write(1));
        assertTrue(server.wasRefused());
      }
    }
  }

  private TlsOptions managers() throws Exception {
    KeyStore trusted = KeyStore.getInstance("PKCS12");
    trusted.load(null, null);
    try (InputStream ca = Files.newInputStream(folder.resolve("ca"))) {
      trusted.setCertificateEntry(
          "ca", CertificateFactory.getInstance("X.509").generateCertificate(ca));
    }
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(trusted);
    return TlsOptions.SYSTEM
        .withTrustManager(factory.getTrustManagers()[0])
        .withKeyManager(
            SingleKeyManager.read(folder.resolve("client"), folder.resolve("client.key")));
  }

  private void issueAll(String address) throws Exception {
    TestAuthority ca = new TestAuthority("ca");
    ca.write(folder.resolve("ca"));
    for (String name : List.of("server", "client")) {
      ca.issue(name, address).write(folder.resolve(name), folder.resolve(name + ".key"));
    }
  }

  private File file(String name) {
    return folder.resolve(name).toFile();
  }

  private static Client open(int port, TlsOptions tls) {
    return Client.open(
        ClientConfig.to("https://127.0.0.1:" + port).withTls(tls).withCallTimeout(null));
  }

  private FaultyServer serve(int port) throws IOException {
    return FaultyServer.start(
        port,
        TlsServerCredentials.newBuilder()
            .keyManager(file("server"), file("server.key"))
            .trustManager(file("ca"))
            .clientAuth(TlsServerCredentials.ClientAuth.REQUIRE)
            .build(),
        new KVGrpc.KVImplBase() {
          @Override
          public void range(RangeRequest request, StreamObserver<RangeResponse> to) {
            to.onNext(RangeResponse.newBuilder().setCount(7).build());
            to.onCompleted();
          }
        });
  }
}
