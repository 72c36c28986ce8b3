package dev.etcdj.server.membership.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.config.ClusterConfig;
import dev.etcdj.server.config.IdentityConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.integration.UnlistedMembers;
import dev.etcdj.testkit.FreePorts;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantees which members SRV records name (CLUS-40..42). Method: a name server on loopback,
/// which the JVM is told to ask.
class SrvDiscoveryTest {
  private static final String PROPERTY = "java.naming.provider.url";

  /// What the name server knows: by name, the ports at 127.0.0.1.
  private volatile Map<String, List<Integer>> records = Map.of();

  /// The record with this port names a host that does not exist.
  private static final int OF_UNKNOWN_HOST = 9;

  private DatagramSocket server = null;

  @BeforeEach
  void serve() throws IOException {
    DatagramSocket socket = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    server = socket;
    Thread.ofPlatform().daemon().start(() -> answerAll(socket));
    System.setProperty(PROPERTY, "dns://127.0.0.1:" + socket.getLocalPort());
  }

  @AfterEach
  void stop() {
    System.clearProperty(PROPERTY);
    server.close();
  }

  private void answerAll(DatagramSocket socket) {
    DatagramPacket packet = new DatagramPacket(new byte[512], 512);
    try {
      while (!socket.isClosed()) {
        packet.setLength(512);
        socket.receive(packet);
        byte[] answer = answer(packet.getData(), packet.getLength());
        socket.send(new DatagramPacket(answer, answer.length, packet.getSocketAddress()));
      }
    } catch (IOException e) {
      if (!socket.isClosed()) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /// Header, the question as it came, and an SRV record for each port (RFC 1035, RFC 2782).
  private byte[] answer(byte[] query, int length) throws IOException {
    StringBuilder name = new StringBuilder();
    int at = 12;
    for (; query[at] != 0; at += query[at] + 1) {
      name.append(new String(query, at + 1, query[at], StandardCharsets.US_ASCII)).append('.');
    }
    int questionEnd = at + 5;
    List<Integer> ports = records.getOrDefault(name.toString(), List.of());
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.write(query, 0, 2);
    out.writeShort(ports.isEmpty() ? 0x8183 : 0x8180); // a name that is not there, or an answer
    out.writeShort(1);
    out.writeShort(ports.size());
    out.writeInt(0);
    out.write(query, 12, questionEnd - 12);
    for (int port : ports) {
      out.writeShort(0xc00c); // the name in the question
      out.writeShort(33);
      out.writeShort(1);
      out.writeInt(60);
      byte[] target =
          (port == OF_UNKNOWN_HOST ? "\7invalid\0" : "\tlocalhost\0")
              .getBytes(StandardCharsets.US_ASCII);
      out.writeShort(6 + target.length);
      out.writeShort(0);
      out.writeShort(0);
      out.writeShort(port);
      out.write(target);
    }
    assertTrue(questionEnd <= length);
    return bytes.toByteArray();
  }

  private static Map<String, List<URI>> find(String service, String ownUrl) throws IOException {
    return SrvDiscovery.find(
        new ClusterConfig.Srv("example.test", service),
        new IdentityConfig("m1", List.of(), List.of(URI.create(ownUrl))));
  }

  @Test
  void recordsNameTheMembers() throws IOException {
    records = Map.of("_etcd-server._tcp.example.test.", List.of(2380, 12380, 22380));
    assertEquals(
        Map.of(
            "0", List.of(URI.create("http://localhost:2380")),
            "m1", List.of(URI.create("http://localhost:12380")),
            "1", List.of(URI.create("http://localhost:22380"))),
        find("", "http://127.0.0.1:12380"));
  }

  @Test
  void aTargetWithoutAnAddressDoesNotHideThoseBehindIt() throws IOException {
    records = Map.of("_etcd-server._tcp.example.test.", List.of(2380, OF_UNKNOWN_HOST, 22380));
    assertEquals(
        Map.of(
            "m1", List.of(URI.create("http://localhost:2380")),
            "0", List.of(URI.create("http://localhost:22380"))),
        find("", "http://localhost:2380"));
  }

  /// CLUS-11: the record names the host, and the member advertises its address.
  @Test
  void aMemberMayAdvertiseTheAddressOfItsRecord() throws Exception {
    records = Map.of("_etcd-server._tcp.example.test.", List.of(2380));
    ServerConfig config =
        ServerConfig.builder()
            .identity(self -> self.advertisePeerUrls(List.of(URI.create("http://127.0.0.1:2380"))))
            .cluster(cluster -> cluster.srvDomain("example.test"))
            .build();
    assertEquals(
        List.of("http://localhost:2380"),
        InitialCluster.of(config).members().getFirst().peerUrls());
  }

  @Test
  void membersThatFindEachOtherSoAreACluster(@TempDir Path folder) throws Exception {
    List<Integer> ports = List.of(FreePorts.next(), FreePorts.next(), FreePorts.next());
    records = Map.of("_etcd-server._tcp.example.test.", ports);
    UnlistedMembers.formOneCluster(folder, ports, cluster -> cluster.srvDomain("example.test"));
  }

  @Test
  void aServiceMayHaveAName() throws IOException {
    records = Map.of("_etcd-server-ssl-blue._tcp.example.test.", List.of(2380));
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
    records = Map.of("_etcd-server._tcp.example.test.", List.of(2380));
    assertEquals(
        "cannot find local etcd member \"m1\" in SRV records",
        assertThrows(IOException.class, () -> find("", "http://localhost:2381")).getMessage());
    String mismatch =
        assertThrows(IOException.class, () -> find("", "https://localhost:2380")).getMessage();
    assertTrue(mismatch.contains("scheme mismatch with expected peer https://"), mismatch);
  }
}
