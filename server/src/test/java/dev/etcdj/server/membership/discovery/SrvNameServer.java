package dev.etcdj.server.membership.discovery;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/// A name server on loopback. The JVM asks it for SRV records until it is closed.
public final class SrvNameServer implements AutoCloseable {
  /// The record with this port names a host that does not exist.
  static final int OF_UNKNOWN_HOST = 9;

  private static final String PROPERTY = "java.naming.provider.url";

  /// The ports at localhost, by name. The server's thread reads it.
  public volatile Map<String, List<Integer>> records = Map.of();

  private final DatagramSocket server;

  public SrvNameServer() {
    try {
      server = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    } catch (SocketException e) {
      throw new UncheckedIOException(e);
    }
    Thread.ofPlatform().daemon().start(() -> answerAll(server));
    System.setProperty(PROPERTY, "dns://127.0.0.1:" + server.getLocalPort());
  }

  @Override
  public void close() {
    System.clearProperty(PROPERTY);
    server.close();
  }

  private void answerAll(DatagramSocket socket) {
    DatagramPacket packet = new DatagramPacket(new byte[512], 512);
    try {
      while (!socket.isClosed()) {
        packet.setLength(512);
        socket.receive(packet);
        byte[] answer = answer(packet.getData());
        socket.send(new DatagramPacket(answer, answer.length, packet.getSocketAddress()));
      }
    } catch (IOException e) {
      if (!socket.isClosed()) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /// Header, the question as it came, and an SRV record for each port (RFC 1035, RFC 2782).
  private byte[] answer(byte[] query) throws IOException {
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
    return bytes.toByteArray();
  }
}
