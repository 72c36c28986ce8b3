package dev.etcdj.server.transport.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.TlsConfig;
import dev.etcdj.server.config.Urls;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.tls.Tls;
import dev.etcdj.testkit.BlackHole;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.socket.nio.NioChannelOption;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import jdk.net.ExtendedSocketOptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantees from which address a member calls others with the gate
/// [Feature#SET_MEMBER_LOCAL_ADDR]: the first of its peer URLs that is an address and neither a
/// loopback nor all of them.
class DialerTest {
  /// MemberAdd takes such URLs, as etcd's does. Callers on the timers' thread would end the member.
  @ParameterizedTest
  @ValueSource(strings = {"http://127.0.0.1:99999", "http://127.0.0.1:99999999999", "http://:"})
  void aPortThatNoSocketHasFailsTheCallAlone(String url) {
    try (EventLoops loops = new EventLoops("dialer-test", 1)) {
      Dialer dialer =
          new Dialer(
              loops,
              new Tls(Tls.Kind.PEER, TlsConfig.NONE, InstantSource.system()),
              TestMember.connecting(2_000),
              null);
      var dialed = dialer.dial(Urls.parse(url), dialer.nextLoop(), _ -> {});
      assertThrows(ExecutionException.class, () -> dialed.get(5, TimeUnit.SECONDS));
    }
  }

  /// A snapshot's sender waits minutes for the response, and only a probe shows that none will
  /// come.
  @Test
  void aSilentConnectionIsProbedAfterHalfAMinute() throws Exception {
    try (TestMember member = new TestMember(1)) {
      Dialer dialer = dialer(member.loops, _ -> addresses("127.0.0.1"));
      var config = dialer.dial(member.url, dialer.nextLoop(), _ -> {}).get().config();
      assertTrue(config.getOption(ChannelOption.SO_KEEPALIVE));
      assertEquals(
          30,
          config.getOption(
              Epoll.isAvailable()
                  ? EpollChannelOption.TCP_KEEPIDLE
                  : NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE)));
    }
  }

  /// Nobody listens at the first address.
  @Test
  void allAddressesOfANameAreTried() throws Exception {
    try (TestMember member = new TestMember(1)) {
      Dialer dialer = dialer(member.loops, _ -> addresses("127.0.0.2", "127.0.0.1"));
      URI url = URI.create("http://peer.test:" + member.url.getPort());
      var response = new PeerClient(dialer).call(url, "GET", "/version", new byte[0], "", 0, 4096);
      assertEquals(200, response.get(20, TimeUnit.SECONDS).status());
    }
  }

  /// The first address's own timeout is longer than the test waits.
  @Test
  void anAddressThatDropsPacketsCostsOnlyItsHeadStart() throws Exception {
    try (TestMember member = new TestMember(1);
        var _ = new BlackHole("127.0.0.2", member.url.getPort())) {
      Dialer dialer = dialer(member.loops, _ -> addresses("127.0.0.2", "127.0.0.1"));
      URI url = URI.create("http://peer.test:" + member.url.getPort());
      var response = new PeerClient(dialer).call(url, "GET", "/version", new byte[0], "", 0, 4096);
      assertEquals(200, response.get(20, TimeUnit.SECONDS).status());
    }
  }

  @Test
  void aNameWhoseAddressesAllRefuseIsRefused() throws Exception {
    try (TestMember member = new TestMember(1)) {
      Dialer dialer = dialer(member.loops, _ -> addresses("127.0.0.2", "127.0.0.3"));
      URI url = URI.create("http://peer.test:" + member.url.getPort());
      var dialed = dialer.dial(url, dialer.nextLoop(), _ -> {});
      Throwable failure =
          assertThrows(ExecutionException.class, () -> dialed.get(20, TimeUnit.SECONDS)).getCause();
      assertTrue(Dialer.isRefused(failure), failure::toString);
    }
  }

  @Test
  void aSlowNameHasOneLookupAndDelaysNoOther() throws Exception {
    CompletableFuture<InetAddress[]> slow = new CompletableFuture<>();
    NameLookups names =
        new NameLookups(host -> host.equals("slow.test") ? slow.join() : addresses("127.0.0.2"));
    var first = names.addressesOf("slow.test");
    assertSame(first, names.addressesOf("slow.test"));
    assertEquals(
        List.of(addresses("127.0.0.2")), names.addressesOf("other.test").get(20, TimeUnit.SECONDS));
    slow.complete(addresses("127.0.0.3"));
    assertEquals(List.of(addresses("127.0.0.3")), first.get(20, TimeUnit.SECONDS));
  }

  private static Dialer dialer(EventLoops loops, NameLookups.Resolver resolver) {
    Tls tls = new Tls(Tls.Kind.PEER, TlsConfig.NONE, InstantSource.system());
    return new Dialer(loops, tls, TestMember.connecting(60_000), null, resolver);
  }

  private static InetAddress[] addresses(String... literals) {
    return Stream.of(literals).map(InetAddress::ofLiteral).toArray(InetAddress[]::new);
  }

  @Test
  void aConnectionIsKeptUntilTheNextProbeButNotUntilThePeerClosesIt() {
    assertTrue(Prober.INTERVAL_NANOS < IdleConnections.PROBE_AFTER_NANOS);
    assertTrue(IdleConnections.PROBE_AFTER_NANOS < TimeUnit.SECONDS.toNanos(5), "LIM-44");
  }

  @Test
  void anEmptyPortIsThatOfTheScheme() {
    assertEquals(80, Urls.port(Urls.parse("http://host:"), 80));
  }

  @Test
  void connectionsComeFromTheAddressGiven() throws Exception {
    EventLoops loops = new EventLoops("dialer-test", 1);
    try (ServerSocket listening = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      Dialer dialer =
          new Dialer(
              loops,
              new Tls(Tls.Kind.PEER, TlsConfig.NONE, InstantSource.system()),
              TestMember.connecting(2_000),
              InetAddress.ofLiteral("127.0.0.2"));
      Channel channel =
          dialer
              .dial(
                  URI.create("http://127.0.0.1:" + listening.getLocalPort()),
                  dialer.nextLoop(),
                  _ -> {})
              .get(5, TimeUnit.SECONDS);
      try (Socket accepted = listening.accept()) {
        assertEquals("127.0.0.2", accepted.getInetAddress().getHostAddress());
      }
      channel.close().sync();
    } finally {
      loops.close();
    }
  }

  @Test
  void theFirstPeerUrlThatOthersReachIsTaken() throws Exception {
    assertEquals(null, outward("http://localhost:1", "http://127.0.0.1:1", "http://[::]:1"));
    assertEquals(
        InetAddress.ofLiteral("10.1.2.3"),
        outward(
            "http://host.example:1",
            "http://127.0.0.1:1",
            "http://10.1.2.3:1",
            "http://[fd00::1]:1"));
    assertEquals(InetAddress.ofLiteral("fd00::1"), outward("http://[fd00::1]:2380"));
  }

  private static InetAddress outward(String... urls) throws Exception {
    List<URI> peers = List.of(urls).stream().map(URI::create).toList();
    return ServerConfig.builder()
        .identity(identity -> identity.name("m").advertisePeerUrls(peers))
        .cluster(cluster -> cluster.initialMembers(new LinkedHashMap<>(Map.of("m", peers))))
        .build()
        .identity()
        .outwardAddress();
  }
}
