package dev.etcdj.server.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.TlsConfig;
import dev.etcdj.server.config.Urls;
import dev.etcdj.server.http.EventLoops;
import dev.etcdj.server.tls.Tls;
import io.netty.channel.Channel;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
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
              PeerTimeouts.connecting(2_000),
              null);
      var dialed = dialer.dial(Urls.parse(url), dialer.nextLoop(), _ -> {});
      assertThrows(ExecutionException.class, () -> dialed.get(5, TimeUnit.SECONDS));
    }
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
              PeerTimeouts.connecting(2_000),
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
