package dev.etcdj.server.transport.tcpproxy;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.testkit.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Arrays;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: the gateway forwards every byte and each half-close, holds a bounded number of bytes,
/// and fails over. Method: real sockets on loopback.
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TcpProxyTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final Duration NEVER = Duration.ofDays(1);

  private final EventLoops loops = new EventLoops("gateway", 1);

  @AfterEach
  void close() {
    loops.close();
  }

  @Test
  void aResponseFollowsTheClientsHalfClose() throws IOException {
    try (ServerSocket member = listen(0);
        TcpProxy proxy = start(NEVER, member.getLocalPort());
        Socket client = connect(proxy)) {
      client.getOutputStream().write(new byte[] {1, 2});
      client.shutdownOutput();
      try (Socket accepted = member.accept()) {
        assertArrayEquals(new byte[] {1, 2}, accepted.getInputStream().readAllBytes());
        accepted.getOutputStream().write(3);
      }
      assertArrayEquals(new byte[] {3}, client.getInputStream().readAllBytes());
    }
  }

  @Test
  void aMemberThatDoesNotReadStallsTheClientAndLosesNothing() throws IOException {
    long moreThanAllBuffers = 256L << 20;
    try (ServerSocket member = listen(0);
        TcpProxy proxy = start(NEVER, member.getLocalPort());
        SocketChannel client = SocketChannel.open(proxy.address());
        Socket accepted = member.accept();
        Selector writable = Selector.open()) {
      client.configureBlocking(false).register(writable, SelectionKey.OP_WRITE);
      ByteBuffer chunk = ByteBuffer.allocateDirect(1 << 16);
      long sent = 0;
      while (sent < moreThanAllBuffers && writable.select(_ -> {}, 200) > 0) {
        sent += client.write(chunk.clear());
      }
      assertTrue(sent < moreThanAllBuffers, "the gateway buffered " + sent + " bytes");
      client.shutdownOutput();
      assertEquals(sent, accepted.getInputStream().readAllBytes().length);
    }
  }

  @Test
  void aFailedMemberIsSkippedAndRetried() throws IOException {
    int down = FreePorts.next();
    try (ServerSocket second = listen(0);
        TcpProxy proxy = start(Duration.ofMillis(20), down, second.getLocalPort())) {
      assertForwarded(proxy, second);
      try (ServerSocket first = listen(down);
          Socket retry = first.accept()) {
        assertEquals(-1, retry.getInputStream().read());
      }
    }
  }

  @Test
  void aClientIsClosedOnlyWhileNoMemberAccepts() throws IOException {
    int port = FreePorts.next();
    try (TcpProxy proxy = start(NEVER, port)) {
      try (Socket client = connect(proxy)) {
        assertEquals(-1, client.getInputStream().read());
      }
      try (ServerSocket member = listen(port)) {
        assertForwarded(proxy, member);
      }
    }
  }

  @Test
  void aResetOfTheClientClosesTheMembersConnection() throws IOException {
    try (ServerSocket member = listen(0);
        TcpProxy proxy = start(NEVER, member.getLocalPort())) {
      Socket client = connect(proxy);
      try (Socket accepted = member.accept()) {
        client.setSoLinger(true, 0);
        client.close();
        assertEquals(-1, accepted.getInputStream().read());
      }
    }
  }

  private static void assertForwarded(TcpProxy proxy, ServerSocket member) throws IOException {
    try (Socket client = connect(proxy);
        Socket accepted = member.accept()) {
      accepted.getOutputStream().write(7);
      assertEquals(7, client.getInputStream().read());
    }
  }

  private TcpProxy start(Duration retry, int... ports) throws IOException {
    return new TcpProxy(
        loops,
        new InetSocketAddress(LOOPBACK, 0),
        Arrays.stream(ports)
            .mapToObj(port -> new ProxyTarget(LOOPBACK.getHostAddress(), port, 0, 0))
            .toList(),
        retry.toNanos(),
        100);
  }

  private static ServerSocket listen(int port) throws IOException {
    return new ServerSocket(port, 10, LOOPBACK);
  }

  private static Socket connect(TcpProxy proxy) throws IOException {
    return new Socket(LOOPBACK, proxy.address().getPort());
  }
}
