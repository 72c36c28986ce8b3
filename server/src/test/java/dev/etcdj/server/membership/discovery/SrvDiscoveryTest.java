package dev.etcdj.server.membership.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.cluster.join.ClusterDiscovery;
import dev.etcdj.server.config.ClusterConfig;
import dev.etcdj.server.config.IdentityConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.integration.UnlistedMembers;
import dev.etcdj.testkit.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantees which members SRV records name (CLUS-40..42). Method: a name server on loopback,
/// which the JVM is told to ask.
class SrvDiscoveryTest {
  private final SrvNameServer dns = new SrvNameServer();

  @AfterEach
  void stop() {
    dns.close();
  }

  private static Map<String, List<URI>> find(String service, String ownUrl) throws IOException {
    return SrvDiscovery.find(
        new ClusterConfig.Srv("example.test", service),
        new IdentityConfig("m1", List.of(), List.of(URI.create(ownUrl))));
  }

  @Test
  void recordsNameTheMembers() throws IOException {
    dns.records = Map.of("_etcd-server._tcp.example.test.", List.of(2380, 12380, 22380));
    assertEquals(
        Map.of(
            "0", List.of(URI.create("http://localhost:2380")),
            "m1", List.of(URI.create("http://localhost:12380")),
            "1", List.of(URI.create("http://localhost:22380"))),
        find("", "http://127.0.0.1:12380"));
  }

  @Test
  void aTargetWithoutAnAddressDoesNotHideThoseBehindIt() throws IOException {
    dns.records =
        Map.of(
            "_etcd-server._tcp.example.test.", List.of(2380, SrvNameServer.OF_UNKNOWN_HOST, 22380));
    assertEquals(
        Map.of(
            "m1", List.of(URI.create("http://localhost:2380")),
            "0", List.of(URI.create("http://localhost:22380"))),
        find("", "http://localhost:2380"));
  }

  /// CLUS-11: the record names the host, and the member advertises its address.
  @Test
  void aMemberMayAdvertiseTheAddressOfItsRecord() throws Exception {
    dns.records = Map.of("_etcd-server._tcp.example.test.", List.of(2380));
    ServerConfig config =
        ServerConfig.builder()
            .identity(self -> self.advertisePeerUrls(List.of(URI.create("http://127.0.0.1:2380"))))
            .cluster(cluster -> cluster.srvDomain("example.test"))
            .build();
    assertEquals(
        List.of("http://localhost:2380"),
        ClusterDiscovery.find(config).members().getFirst().peerUrls());
  }

  @Test
  void membersThatFindEachOtherSoAreACluster(@TempDir Path folder) throws Exception {
    List<Integer> ports = List.of(FreePorts.next(), FreePorts.next(), FreePorts.next());
    dns.records = Map.of("_etcd-server._tcp.example.test.", ports);
    UnlistedMembers.formOneCluster(folder, ports, cluster -> cluster.srvDomain("example.test"));
  }

  @Test
  void aServiceMayHaveAName() throws IOException {
    dns.records = Map.of("_etcd-server-ssl-blue._tcp.example.test.", List.of(2380));
    assertEquals(
        Map.of("m1", List.of(URI.create("https://localhost:2380"))),
        find("blue", "https://localhost:2380"));
  }

  @Test
  void whatIsWrongIsSaid() {
    assertEquals(
        """
        error querying DNS SRV records for _etcd-server-ssl lookup _etcd-server-ssl._tcp.example.test: no such host
        error querying DNS SRV records for _etcd-server lookup _etcd-server._tcp.example.test: no such host""",
        assertThrows(IOException.class, () -> find("", "http://localhost:2380")).getMessage());
    dns.records = Map.of("_etcd-server._tcp.example.test.", List.of(2380));
    assertEquals(
        "cannot find local etcd member \"m1\" in SRV records",
        assertThrows(IOException.class, () -> find("", "http://localhost:2381")).getMessage());
    String mismatch =
        assertThrows(IOException.class, () -> find("", "https://localhost:2380")).getMessage();
    assertTrue(mismatch.contains("scheme mismatch with expected peer https://"), mismatch);
  }
}
