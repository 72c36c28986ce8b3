package dev.etcdj.server.main;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.etcdj.server.config.flags.GatewayFlags;
import dev.etcdj.server.membership.discovery.SrvNameServer;
import dev.etcdj.server.transport.tcpproxy.ProxyTarget;
import dev.etcdj.testkit.FreePorts;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// Guarantee: the gateway reads its flags and SRV records as etcd's does (etcdmain/gateway.go).
class GatewayAddressesTest {
  @Test
  void endpointsAddUpAndMayBeUrls() throws Exception {
    assertEquals(
        List.of("127.0.0.1:1", "localhost:2", "[::1]:3"),
        targets("--endpoints 127.0.0.1:1,https://localhost:2/ --endpoints=[::1]:3"));
  }

  @Test
  void discoveryWithoutTlsNeedsItsFlag() throws Exception {
    try (SrvNameServer dns = new SrvNameServer();
        ServerSocket up = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      int down = FreePorts.next();
      dns.records =
          Map.of(
              "_etcd-client-ssl._tcp.example.test.", List.of(up.getLocalPort(), down),
              "_etcd-client._tcp.example.test.", List.of(1),
              "_etcd-client-blue._tcp.example.test.", List.of(2));
      String flags = "--endpoints=127.0.0.1:3 --discovery-srv=example.test";
      String secure = "localhost:" + up.getLocalPort();
      assertEquals(List.of(secure), targets(flags));
      assertEquals(
          List.of(secure, "localhost:" + down, "localhost:1"),
          targets(flags + " --insecure-discovery"));
      assertEquals(List.of("127.0.0.1:3"), targets(flags + " --discovery-srv-name=blue"));
      assertRefused(
          "--discovery-srv=other.test",
          "dns lookup errors: lookup _etcd-client-ssl._tcp.other.test: no such host and lookup"
              + " _etcd-client._tcp.other.test: no such host");
    }
  }

  @Test
  void badFlagsAreNamed() {
    assertRefused("--endpoint=a:1", "unknown flag: --endpoint");
    assertRefused("--listen-addr", "flag needs an argument: --listen-addr");
    assertRefused("--endpoints=", "no endpoints found");
    assertRefused("--endpoints=localhost", "error parsing endpoint \"localhost\"");
    assertRefused("--endpoints=localhost:70000", "error parsing endpoint \"localhost:70000\"");
    assertRefused("--listen-addr=1", "failed to validate listen address: 1");
    assertRefused(
        "--retry-delay=-1s",
        "invalid argument \"-1s\" for \"--retry-delay\" flag: the delay is negative");
    assertRefused(
        "--listen-addr=0.0.0.0:5 --endpoints=127.0.0.1:5",
        "SRV or endpoint (127.0.0.1:5->127.0.0.1:5) should not resolve to the gateway listen addr"
            + " (0.0.0.0:5)");
  }

  private static void assertRefused(String flags, String message) {
    assertEquals(message, assertThrows(Exception.class, () -> targets(flags)).getMessage());
  }

  private static List<String> targets(String flags) throws Exception {
    return GatewayAddresses.of(GatewayFlags.parse(List.of(flags.split(" ")))).targets().stream()
        .map(ProxyTarget::address)
        .toList();
  }
}
