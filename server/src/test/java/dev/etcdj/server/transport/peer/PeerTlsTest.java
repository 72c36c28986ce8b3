package dev.etcdj.server.transport.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.TlsConfig;
import dev.etcdj.server.transport.http.BoundSocket;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.HttpServerHandler;
import dev.etcdj.server.transport.http.HttpServerOptions;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.http.Listener;
import dev.etcdj.server.transport.http.Router;
import dev.etcdj.server.transport.tls.Tls;
import dev.etcdj.testkit.FreePorts;
import dev.etcdj.testkit.TestAuthority;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Which members talk to each other (CLUS-120..122): one asks another for its version, over what
/// their settings say. What is expected was seen in clusters of real 3.7.1 members.
@Timeout(60)
class PeerTlsTest {
  private final TestMember member = new TestMember(1);
  private TestAuthority authority;
  private @TempDir Path folder;

  PeerTlsTest() throws Exception {
    authority = new TestAuthority("ca");
  }

  @AfterEach
  void close() {
    member.close();
  }

  private Tls tls(Consumer<TlsConfig.Builder> settings) throws Exception {
    return tls(settings, InstantSource.system());
  }

  private Tls tls(Consumer<TlsConfig.Builder> settings, InstantSource clock) throws Exception {
    TlsConfig config = ServerConfig.builder().peers(it -> it.tls(settings)).build().peers().tls();
    Tls tls = Tls.of(Tls.Kind.PEER, config, folder, List.of("127.0.0.1"), clock);
    tls.load();
    return tls;
  }

  /// Certificates for both ends of a connection, and the authority that everybody has to show.
  private Consumer<TlsConfig.Builder> mutual(String server, String client, String... clientFrom)
      throws Exception {
    authority.write(folder.resolve("ca.pem"));
    Path[] files = new Path[4];
    for (int i = 0; i < files.length; i++) {
      files[i] = folder.resolve(server + client + i);
    }
    authority.issue(server, "127.0.0.1").write(files[0], files[1]);
    authority.issue(client, clientFrom).write(files[2], files[3]);
    return it ->
        it.certificate(files[0], files[1])
            .clientCertificate(files[2], files[3])
            .trustedCa(folder.resolve("ca.pem"))
            .clientCertAuth(true);
  }

  /// Status of the answer to a member that connects with `dialling` to one that has `accepting`.
  private int ask(Tls accepting, Tls dialling) throws Exception {
    try (PeerServer server =
        new PeerServer(
            member.loops,
            new ConnectionLimit("peer", 100, ConnectionCounts.NONE),
            member.transport,
            member.membership(),
            member.versions(),
            () -> 0)) {
      InetSocketAddress address =
          (InetSocketAddress)
              server
                  .listen(ListenPoint.of(List.of(URI.create("https://127.0.0.1:0"))), accepting)
                  .getFirst();
      return new PeerClient(new Dialer(member.loops, dialling, TestMember.connecting(2_000), null))
          .call(
              URI.create("https://127.0.0.1:" + address.getPort()),
              "GET",
              "/version",
              new byte[0],
              "",
              TimeUnit.SECONDS.toNanos(20),
              1 << 16)
          .get()
          .status();
    }
  }

  private void assertRefused(Tls accepting, Tls dialling) {
    assertThrows(ExecutionException.class, () -> ask(accepting, dialling));
  }

  /// The caller changes the queues of its calls, which belong to the event loop.
  @Test
  void aDialWithUnusableFilesFailsOnTheEventLoop() throws Exception {
    Path missing = folder.resolve("missing.pem");
    var config = ServerConfig.builder().peers(it -> it.tls(tls -> tls.trustedCa(missing))).build();
    Tls unusable = new Tls(Tls.Kind.PEER, config.peers().tls(), InstantSource.system());
    Dialer dialer = new Dialer(member.loops, unusable, TestMember.connecting(2_000), null);
    URI url = URI.create("https://127.0.0.1:" + member.url.getPort());
    var loop = dialer.nextLoop();
    for (int i = 0; i < 20; i++) {
      var failsOnLoop =
          loop.submit(
              () ->
                  dialer
                      .dial(url, loop, _ -> {})
                      .handle((_, failure) -> failure != null && loop.inEventLoop()));
      assertTrue(failsOnLoop.get().get());
    }
  }

  /// The server accepts nothing until the call has timed out.
  @Test
  void aHandshakeThatOutlastsItsCallServesTheNextOne() throws Exception {
    Tls ours = tls(mutual("server", "client"));
    URI url = URI.create("https://127.0.0.1:" + FreePorts.next());
    PeerClient client =
        new PeerClient(new Dialer(member.loops, ours, TestMember.connecting(2_000), null));
    Router router = new Router();
    router.add("GET", "/version", member.versions().route());
    AtomicInteger accepted = new AtomicInteger();
    CompletableFuture<Void> secured = new CompletableFuture<>();
    try (BoundSocket socket =
        BoundSocket.bind(member.loops, ListenPoint.of(List.of(url)).getFirst())) {
      var late = client.call(url, "GET", "/version", new byte[0], "", 500_000_000L, 1 << 16);
      assertThrows(ExecutionException.class, late::get);
      try (Listener _ =
          Listener.open(
              member.loops,
              socket,
              new ConnectionLimit("peer", 100, ConnectionCounts.NONE),
              ctx -> {
                accepted.incrementAndGet();
                ours.accept(ctx.pipeline(), false);
                ctx.pipeline()
                    .get(SslHandler.class)
                    .handshakeFuture()
                    .addListener(_ -> secured.complete(null));
                HttpServerHandler.install(ctx, new HttpServerOptions(router, 0));
              })) {
        secured.get();
        var next = client.call(url, "GET", "/version", new byte[0], "", 0, 1 << 16);
        assertEquals(200, next.get().status());
        assertEquals(1, accepted.get());
      }
    }
  }

  /// Each side reads the clock when it verifies the other's certificate.
  @Test
  void neitherSideComputesItsHandshakeOnAnEventLoop() throws Exception {
    Set<String> threads = ConcurrentHashMap.newKeySet();
    InstantSource clock =
        () -> {
          threads.add(Thread.currentThread().getName());
          return Instant.now();
        };
    Tls watched = tls(mutual("server", "client"), clock);
    Tls other = tls(mutual("server", "client"));
    for (List<Tls> sides : List.of(List.of(watched, other), List.of(other, watched))) {
      threads.clear();
      assertEquals(200, ask(sides.getFirst(), sides.getLast()));
      assertEquals(Set.of("peer-handshake"), threads);
    }
  }

  @Test
  void membersOfOneAuthorityTalk() throws Exception {
    Tls ours = tls(mutual("server", "client"));
    assertEquals(200, ask(ours, ours));
    assertRefused(ours, tls(it -> it.trustedCa(folder.resolve("ca.pem"))));
    assertRefused(ours, tls(_ -> {}));
  }

  @Test
  void anAllowedNameCountsForBothEnds() throws Exception {
    Consumer<TlsConfig.Builder> same = mutual("m", "m");
    Consumer<TlsConfig.Builder> different = mutual("m", "x");
    Tls allowsM = tls(same.andThen(it -> it.allowedNames(List.of("m"))));
    assertEquals(200, ask(allowsM, allowsM));
    assertRefused(allowsM, tls(different));
    assertRefused(tls(same), tls(same.andThen(it -> it.allowedNames(List.of("x")))));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRevokedPeerLosesItsConnectionsWhoeverHasDialled(boolean revokedDials) throws Exception {
    Path list = Files.write(folder.resolve("crl.der"), authority.revoke());
    Consumer<TlsConfig.Builder> shared = mutual("m", "m");
    Tls ours = tls(shared.andThen(it -> it.revoked(list)));
    Path[] files = {folder.resolve("other.pem"), folder.resolve("other.key")};
    TestAuthority.Issued other = authority.issue("other", "127.0.0.1");
    other.write(files[0], files[1]);
    Tls theirs = tls(it -> it.certificate(files[0], files[1]).trustedCa(folder.resolve("ca.pem")));
    Tls accepting = revokedDials ? ours : theirs;
    Tls dialling = revokedDials ? theirs : ours;
    // This listener never closes an idle connection.
    try (Listener listener =
        Listener.open(
            member.loops,
            ListenPoint.of(List.of(URI.create("https://127.0.0.1:0"))).getFirst(),
            new ConnectionLimit("peer", 100, ConnectionCounts.NONE),
            ctx -> accepting.accept(ctx.pipeline(), false))) {
      int port = ((InetSocketAddress) listener.address()).getPort();
      Dialer dialer = new Dialer(member.loops, dialling, TestMember.connecting(20_000), null);
      Channel open =
          dialer.dial(URI.create("https://127.0.0.1:" + port), dialer.nextLoop(), _ -> {}).get();
      open.pipeline().get(SslHandler.class).handshakeFuture().sync();
      assertEquals(200, ask(accepting, dialling));
      assertTrue(open.isActive());

      Files.write(list, authority.revoke(other));
      ours.look();
      assertTrue(open.closeFuture().await(5, TimeUnit.SECONDS));
      assertRefused(accepting, dialling);
    }
  }

  @Test
  void whoNamesAddressesHasToComeFromOne() throws Exception {
    Consumer<TlsConfig.Builder> elsewhere = mutual("server", "client", "10.9.8.7");
    Tls dialling = tls(elsewhere);
    assertRefused(tls(elsewhere), dialling);
    assertEquals(
        200, ask(tls(elsewhere.andThen(it -> it.skipClientSanVerification(true))), dialling));
    assertEquals(200, ask(tls(elsewhere), tls(mutual("server", "near", "10.9.8.7", "127.0.0.1"))));
  }

  @Test
  void certificatesOfTheirOwnMakingAreEnoughWhereAllMakeThem() throws Exception {
    Tls auto = tls(it -> it.auto(true));
    assertEquals(200, ask(auto, auto));
    assertEquals(auto.daysLeft(), tls(it -> it.auto(true)).daysLeft());
    assertRefused(auto, tls(mutual("server", "client")));
  }

  /// etcd's members make their certificates on that curve.
  @Test
  void keysOnP521AreTaken() throws Exception {
    authority = new TestAuthority("ca", "secp521r1");
    Tls ours = tls(mutual("server", "client"));
    assertEquals(200, ask(ours, ours));
    Path[] files = {folder.resolve("etcd.pem"), folder.resolve("etcd.key")};
    authority.issue("etcd").write(files[0], files[1]);
    assertEquals(200, ask(tls(it -> it.certificate(files[0], files[1])), tls(it -> it.auto(true))));
  }
}
