package dev.etcdj.client.transport;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.etcdj.client.Client;
import dev.etcdj.client.ClientConfig;
import dev.etcdj.client.FaultyServer;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.naming.NamingException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: SRV records become endpoints, those for TLS first, and a client follows them.
/// Method: a name server. Source: RFC 1035 for its answers, RFC 2782 for the records.
@Timeout(60)
class SrvLookupTest {
  private final Map<String, Integer> ports =
      new ConcurrentHashMap<>(
          Map.of(
              "_etcd-client-ssl._tcp.both.test", 2379,
              "_etcd-client._tcp.both.test", 2380,
              "_etcd-client-east._tcp.both.test", 2381));

  private DatagramSocket socket;

  @BeforeEach
  void start() throws IOException {
    socket = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    System.setProperty("etcdj.client.nameServer", "127.0.0.1:" + socket.getLocalPort());
    Thread.ofVirtual().start(this::serve);
  }

  @AfterEach
  void stop() {
    socket.close();
    System.clearProperty("etcdj.client.nameServer");
  }

  private void serve() {
    try {
      while (true) {
        DatagramPacket packet = new DatagramPacket(new byte[512], 512);
        socket.receive(packet);
        byte[] answer = answer(Arrays.copyOf(packet.getData(), packet.getLength()));
        socket.send(new DatagramPacket(answer, answer.length, packet.getSocketAddress()));
      }
    } catch (IOException closed) {
      // The test is over.
    }
  }

  private byte[] answer(byte[] question) throws IOException {
    StringBuilder name = new StringBuilder();
    int at = 12;
    while (question[at] != 0) {
      name.append(name.isEmpty() ? "" : ".")
          .append(new String(question, at + 1, question[at], StandardCharsets.US_ASCII));
      at += question[at] + 1;
    }
    Integer port = ports.get(name.toString());
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.write(question, 0, 2); // its number
    out.writeShort(
        port == null ? 0x8403 : 0x8400); // an answer with authority: found or no such name
    out.writeShort(1);
    out.writeShort(port == null ? 0 : 1);
    out.writeInt(0);
    out.write(question, 12, at + 5 - 12);
    if (port != null) {
      out.writeShort(0xc00c); // the name in the question
      out.writeShort(33); // SRV
      out.writeShort(1);
      out.writeInt(60);
      out.writeShort(6 + 11);
      out.writeShort(0);
      out.writeShort(0);
      out.writeShort(port);
      out.write(9);
      out.writeBytes("localhost\0");
    }
    return bytes.toByteArray();
  }

  private List<String> found(String domain, String suffix) throws NamingException {
    return new SrvLookup().endpoints(domain, suffix);
  }

  private static FaultyServer counting(long count) {
    return FaultyServer.start(
        0,
        new KVGrpc.KVImplBase() {
          @Override
          public void range(RangeRequest request, StreamObserver<RangeResponse> to) {
            to.onNext(RangeResponse.newBuilder().setCount(count).build());
            to.onCompleted();
          }
        });
  }

  @Test
  void aClientFindsAMemberThatHasMoved() throws Exception {
    String name = "_etcd-client._tcp.moving.test";
    try (FaultyServer before = counting(1);
        FaultyServer after = counting(2);
        Client client =
            Client.open(
                ClientConfig.to("http://" + name).withCallTimeout(Duration.ofSeconds(25)))) {
      ports.put(name, before.port());
      assertEquals(1, client.blocking().kv().get(copyFromUtf8("k")).count());
      ports.put(name, after.port());
      before.close();
      assertEquals(2, client.blocking().kv().get(copyFromUtf8("k")).count());
    }
  }

  @Test
  void recordsBecomeEndpoints() throws NamingException {
    assertEquals(
        List.of("https://localhost:2379", "http://localhost:2380"), found("both.test", ""));
    assertEquals(List.of("http://localhost:2381"), found("both.test", "east"));
    assertThrows(NamingException.class, () -> found("none.test", ""));
  }
}
