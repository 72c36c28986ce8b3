package dev.etcdj.server.transport.port;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.etcdserverpb.RangeStreamResponse;
import dev.etcdj.proto.mvccpb.KeyValue;
import dev.etcdj.server.admission.RequestMemory;
import dev.etcdj.server.config.GrpcConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.TlsConfig;
import dev.etcdj.server.transport.call.ConnectionAttributes;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.http.Route;
import dev.etcdj.server.transport.http.Router;
import dev.etcdj.server.transport.tls.Tls;
import dev.etcdj.testkit.FreePorts;
import dev.etcdj.testkit.TestAuthority;
import io.grpc.ChannelCredentials;
import io.grpc.ConnectivityState;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Who is let in by TLS, and as whom: real handshakes on real sockets. What is expected was seen on
/// a real 3.7.1 with the same certificates.
@Timeout(60)
class TlsPortTest {
  private final EventLoops loops = new EventLoops("test-tls", 1);
  private final TestAuthority authority = new TestAuthority("ca");
  private final TestAuthority stranger = new TestAuthority("other");
  private final TestAuthority.Issued alice = authority.issue("alice");
  private final TestAuthority.Issued revoked = authority.issue("gone");
  private final TestAuthority.Issued expired =
      authority.issue("old", Instant.EPOCH, Instant.now().minusSeconds(60));
  private @TempDir Path folder;
  private Tls tls;
  private ClientPort port;

  TlsPortTest() throws Exception {}

  @BeforeEach
  void files() throws Exception {
    authority.write(folder.resolve("ca.pem"));
    authority.issue("server", "127.0.0.1").write(file("server.pem"), file("server.key"));
    Files.write(file("crl.der"), authority.revoke(revoked));
  }

  private Path file(String name) {
    return folder.resolve(name);
  }

  @AfterEach
  void close() {
    port.close();
    loops.close();
  }

  private int open(String urls, Consumer<TlsConfig.Builder> settings) throws Exception {
    TlsConfig config =
        ServerConfig.builder()
            .clients(
                clients ->
                    clients.tls(
                        it -> {
                          it.certificate(file("server.pem"), file("server.key"));
                          settings.accept(it);
                        }))
            .build()
            .clients()
            .tls();
    tls = new Tls(Tls.Kind.CLIENT, config, InstantSource.system());
    tls.load();
    Router router = new Router();
    HttpReply version = HttpReply.of(200, "text/plain", new byte[] {'3'});
    router.add(
        "GET", "/version", new Route.Buffered(0, _ -> CompletableFuture.completedFuture(version)));
    port =
        TestPorts.open(
            loops,
            ListenPoint.of(Arrays.stream(urls.split(",")).map(URI::create).toList()),
            tls,
            new ClientPort.Served(
                List.of(ServerInterceptors.intercept(new WhoAmI(), new Identity())),
                router,
                List.of(),
                new RequestMemory(1 << 20),
                true),
            new ClientPort.Limits(
                new ConnectionLimit("client", 100, ConnectionCounts.NONE),
                1 << 20,
                GrpcConfig.DEFAULT));
    SocketAddress first = port.addresses().getFirst();
    return first instanceof InetSocketAddress address ? address.getPort() : 0;
  }

  private static final Context.Key<String> NAME = Context.key("name");

  private static final class Identity implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      String name = call.getAttributes().get(ConnectionAttributes.CERTIFICATE_NAME);
      return Contexts.interceptCall(
          Context.current().withValue(NAME, name == null ? "nobody" : name), call, headers, next);
    }
  }

  /// Answers every read with the name of who asks.
  private static final class WhoAmI extends KVGrpc.KVImplBase {
    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> answers) {
      answers.onNext(
          RangeResponse.newBuilder()
              .addKvs(KeyValue.newBuilder().setValue(ByteString.copyFromUtf8(NAME.get())))
              .build());
      answers.onCompleted();
    }

    /// Sends one message, and leaves the stream open.
    @Override
    public void rangeStream(RangeRequest request, StreamObserver<RangeStreamResponse> answers) {
      answers.onNext(RangeStreamResponse.getDefaultInstance());
    }
  }

  private ChannelCredentials credentials(
      TestAuthority trusted, TestAuthority.@Nullable Issued shown) throws Exception {
    trusted.write(file("trusted.pem"));
    var builder = TlsChannelCredentials.newBuilder().trustManager(file("trusted.pem").toFile());
    if (shown != null) {
      shown.write(file("shown.pem"), file("shown.key"));
      builder.keyManager(file("shown.pem").toFile(), file("shown.key").toFile());
    }
    return builder.build();
  }

  private static ManagedChannel connect(int number, ChannelCredentials credentials) {
    return NettyChannelBuilder.forAddress("127.0.0.1", number, credentials).build();
  }

  /// Who the server takes the client for; `refused` when it does not let it in.
  private static String ask(int number, ChannelCredentials credentials) {
    ManagedChannel channel = connect(number, credentials);
    try {
      return KVGrpc.newBlockingStub(channel)
          .withDeadlineAfter(20, TimeUnit.SECONDS)
          .range(RangeRequest.getDefaultInstance())
          .getKvs(0)
          .getValue()
          .toStringUtf8();
    } catch (StatusRuntimeException e) {
      assertEquals(Status.Code.UNAVAILABLE, e.getStatus().getCode());
      return "refused";
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void letsInWhoShowsACertificateOfTheAuthority() throws Exception {
    int number =
        open(
            "https://127.0.0.1:0",
            it -> it.trustedCa(file("ca.pem")).clientCertAuth(true).revoked(file("crl.der")));
    assertEquals("alice", ask(number, credentials(authority, alice)));
    assertEquals("refused", ask(number, credentials(authority, null)));
    assertEquals("refused", ask(number, credentials(authority, stranger.issue("alice"))));
    assertEquals("refused", ask(number, credentials(authority, revoked)));
    assertEquals("refused", ask(number, credentials(authority, expired)));
    assertEquals("refused", ask(number, credentials(stranger, alice)));
    assertEquals("refused", ask(number, InsecureChannelCredentials.create()));
  }

  /// Without `--client-cert-auth` a name is asked for all the same, and stands for nobody.
  @Test
  void trustedAuthoritiesAloneAskForACertificate() throws Exception {
    int number = open("https://127.0.0.1:0", it -> it.trustedCa(file("ca.pem")));
    assertEquals("nobody", ask(number, credentials(authority, alice)));
    assertEquals("refused", ask(number, credentials(authority, null)));
  }

  @Test
  void anAllowedHostHasToBeInTheCertificate() throws Exception {
    int number =
        open(
            "https://127.0.0.1:0",
            it -> it.trustedCa(file("ca.pem")).allowedHostnames(List.of("10.0.0.1")));
    assertEquals("nobody", ask(number, credentials(authority, authority.issue("x", "10.0.0.1"))));
    assertEquals("refused", ask(number, credentials(authority, alice)));
  }

  @Test
  void plainTextAndTlsShareAnAddressThatIsListedForBoth() throws Exception {
    int number = FreePorts.next();
    open("http://127.0.0.1:%1$d,https://127.0.0.1:%1$d".formatted(number), _ -> {});
    assertEquals("nobody", ask(number, credentials(authority, null)));
    assertEquals("nobody", ask(number, InsecureChannelCredentials.create()));
    assertEquals("3", get("http", number));
    assertEquals("3", get("https", number));
  }

  private String get(String scheme, int number) throws Exception {
    SSLContext trusting = SSLContext.getInstance("TLS");
    trusting.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
    try (HttpClient client = HttpClient.newBuilder().sslContext(trusting).build()) {
      URI url = URI.create(scheme + "://127.0.0.1:" + number + "/version");
      return client.send(HttpRequest.newBuilder(url).build(), BodyHandlers.ofString()).body();
    }
  }

  /// Such a client gets HTTP/2 from etcd, and may use one connection for both kinds of request.
  @Test
  void aClientThatOffersBothProtocolsReachesGrpcAndTheRoutes() throws Exception {
    String url = "https://127.0.0.1:" + open("https://127.0.0.1:0", _ -> {});
    HttpRequest version = HttpRequest.newBuilder(URI.create(url + "/version")).build();
    HttpRequest range =
        HttpRequest.newBuilder(URI.create(url + "/etcdserverpb.KV/Range"))
            .header("content-type", "application/grpc")
            .header("te", "trailers")
            .POST(HttpRequest.BodyPublishers.ofByteArray(new byte[5]))
            .build();
    SSLContext trusting = SSLContext.getInstance("TLS");
    trusting.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
    try (HttpClient client = HttpClient.newBuilder().sslContext(trusting).build()) {
      for (HttpRequest request : List.of(range, range, version, version, range)) {
        var response = client.send(request, BodyHandlers.ofString(StandardCharsets.ISO_8859_1));
        assertEquals(200, response.statusCode());
        assertEquals(HttpClient.Version.HTTP_2, response.version());
        assertTrue(response.body().endsWith(request == range ? "nobody" : "3"), response.body());
      }
    }
  }

  /// Keys and authorities are exchanged in the files alone. What does not fit together is not
  /// taken.
  @Test
  void readsChangedFilesAgainAndKeepsTheOldWhereTheyAreNoGood() throws Exception {
    int number =
        open("https://127.0.0.1:0", it -> it.trustedCa(file("ca.pem")).clientCertAuth(true));
    TestAuthority next = new TestAuthority("next");
    assertEquals("refused", ask(number, credentials(authority, next.issue("bob"))));

    authority.write(file("ca.pem"), next);
    tls.look();
    assertEquals("bob", ask(number, credentials(authority, next.issue("bob"))));

    next.issue("server", "127.0.0.1").write(file("server.pem"), file("unused"));
    tls.look();
    tls.look();
    assertEquals("alice", ask(number, credentials(authority, alice)));

    next.issue("server", "127.0.0.1").write(file("server.pem"), file("server.key"));
    next.write(file("ca.pem"));
    tls.look();
    assertEquals("refused", ask(number, credentials(next, alice)));
    assertEquals("refused", ask(number, credentials(authority, next.issue("bob"))));
    assertEquals("bob", ask(number, credentials(next, next.issue("bob"))));
    assertEquals(Map.of("ca", 3649L, "client", 364L, "server", 364L), tls.daysLeft());
  }

  @Test
  void aRevocationClosesThatConnectionWithItsStreamsAndNoOther() throws Exception {
    int number =
        open("https://127.0.0.1:0", it -> it.trustedCa(file("ca.pem")).revoked(file("crl.der")));
    ManagedChannel ofAlice = connect(number, credentials(authority, alice));
    ManagedChannel ofBob = connect(number, credentials(authority, authority.issue("bob")));
    try {
      var stream =
          KVGrpc.newBlockingStub(ofAlice)
              .withDeadlineAfter(20, TimeUnit.SECONDS)
              .rangeStream(RangeRequest.getDefaultInstance());
      stream.next();
      var _ = KVGrpc.newBlockingStub(ofBob).range(RangeRequest.getDefaultInstance());

      Files.write(file("crl.der"), authority.revoke(revoked, alice));
      Files.writeString(file("server.key"), "half written");
      tls.look();
      Status end = assertThrows(StatusRuntimeException.class, stream::next).getStatus();
      assertEquals(Status.Code.UNAVAILABLE, end.getCode());
      assertEquals("refused", ask(number, credentials(authority, alice)));
      assertEquals(ConnectivityState.READY, ofBob.getState(false));
    } finally {
      ofAlice.shutdownNow();
      ofBob.shutdownNow();
    }
  }

  /// AUTH-43: who shows it is somebody, if only somebody without a name.
  @Test
  void aCertificateMayHaveNoName() throws Exception {
    int number =
        open("https://127.0.0.1:0", it -> it.trustedCa(file("ca.pem")).clientCertAuth(true));
    assertEquals("", ask(number, credentials(authority, authority.issue(""))));
  }

  @Test
  void aSocketFileServesTlsToo() throws Exception {
    Path file = file("tls.sock");
    open("unixs://" + file, _ -> {});
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(
                loops.forChannel(UnixDomainSocketAddress.of(file)), credentials(authority, null))
            .overrideAuthority("127.0.0.1")
            .eventLoopGroup(loops.group())
            .channelType(loops.socketType(UnixDomainSocketAddress.of(file)))
            .build();
    try {
      assertEquals(
          "nobody",
          KVGrpc.newBlockingStub(channel)
              .range(RangeRequest.getDefaultInstance())
              .getKvs(0)
              .getValue()
              .toStringUtf8());
    } finally {
      channel.shutdownNow();
    }
    port.close();
    assertTrue(Files.notExists(file));
  }
}
