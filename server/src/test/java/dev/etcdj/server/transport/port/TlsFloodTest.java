package dev.etcdj.server.transport.port;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.server.admission.RequestMemory;
import dev.etcdj.server.config.GrpcConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.transport.http.ConnectionCounts;
import dev.etcdj.server.transport.http.ConnectionLimit;
import dev.etcdj.server.transport.http.EventLoops;
import dev.etcdj.server.transport.http.ListenPoint;
import dev.etcdj.server.transport.http.Router;
import dev.etcdj.server.transport.tls.Tls;
import dev.etcdj.testkit.TestAuthority;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: whoever has us compute handshakes without end holds up nobody else.
///
/// Method: the first message of a handshake, sent on many connections while the only event loop is
/// stopped; then the answer to somebody else's call must come before most of the handshakes.
@Timeout(60)
class TlsFloodTest {
  private static final int HANDSHAKES = 500;

  private final EventLoops loops = new EventLoops("test-tls", 1);
  private final AtomicInteger connections = new AtomicInteger();
  private @TempDir Path folder;
  private ClientPort port;

  /// Serves plain connections at the first address, TLS at the second.
  private void open(TestAuthority authority) throws Exception {
    Path certificate = folder.resolve("server.pem");
    Path key = folder.resolve("server.key");
    authority.issue("server", "127.0.0.1").write(certificate, key);
    ServerConfig config =
        ServerConfig.builder()
            .clients(clients -> clients.tls(it -> it.certificate(certificate, key)))
            .build();
    Tls tls = new Tls(Tls.Kind.CLIENT, config.clients().tls(), InstantSource.system());
    tls.load();
    ConnectionCounts counts =
        new ConnectionCounts() {
          @Override
          public void open(int change) {
            connections.addAndGet(change);
          }

          @Override
          public void ended(End why) {}
        };
    port =
        TestPorts.open(
            loops,
            ListenPoint.of(
                List.of(URI.create("http://127.0.0.1:0"), URI.create("https://127.0.0.1:0"))),
            tls,
            new ClientPort.Served(
                List.of(new Kv().bindService()),
                new Router(),
                List.of(),
                new RequestMemory(64 << 20),
                true),
            new ClientPort.Limits(
                new ConnectionLimit("client", 2 * HANDSHAKES, counts),
                1 << 20,
                GrpcConfig.DEFAULT));
  }

  @AfterEach
  void close() {
    port.close();
    loops.close();
  }

  private int number(int address) {
    return ((InetSocketAddress) port.addresses().get(address)).getPort();
  }

  /// The same bytes do for any number of connections: they cost their sender nothing.
  private static byte[] clientHello() throws Exception {
    SSLEngine engine = SSLContext.getDefault().createSSLEngine();
    engine.setUseClientMode(true);
    ByteBuffer hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
    engine.wrap(ByteBuffer.allocate(0), hello);
    byte[] bytes = new byte[hello.flip().remaining()];
    hello.get(bytes);
    return bytes;
  }

  @Test
  void handshakesLetOthersHaveTheirTurn() throws Exception {
    open(new TestAuthority("ca"));
    byte[] hello = clientHello();
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", number(0)).usePlaintext().build();
    List<Socket> sockets = new ArrayList<>();
    try {
      KVGrpc.newBlockingStub(channel).range(RangeRequest.getDefaultInstance());
      for (int i = 0; i < HANDSHAKES; i++) {
        sockets.add(new Socket("127.0.0.1", number(1)));
      }
      while (connections.get() <= HANDSHAKES) {
        Thread.sleep(1);
      }
      CountDownLatch goOn = stopTheLoop();
      for (Socket socket : sockets) {
        socket.getOutputStream().write(hello);
      }
      var answer = KVGrpc.newFutureStub(channel).range(RangeRequest.getDefaultInstance());
      goOn.countDown();
      answer.get();
      int before = 0;
      for (Socket socket : sockets) {
        before += socket.getInputStream().available() > 0 ? 1 : 0;
      }
      assertTrue(before < HANDSHAKES / 4, before + " handshakes came first");
      for (Socket socket : sockets) {
        assertEquals(22, socket.getInputStream().read(), "a handshake goes on");
      }
    } finally {
      channel.shutdownNow();
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  private CountDownLatch stopTheLoop() throws InterruptedException {
    CountDownLatch stopped = new CountDownLatch(1);
    CountDownLatch goOn = new CountDownLatch(1);
    loops
        .group()
        .execute(
            () -> {
              stopped.countDown();
              try {
                goOn.await();
              } catch (InterruptedException e) {
                throw new IllegalStateException(e);
              }
            });
    stopped.await();
    return goOn;
  }

  /// On the curve P-521 it is the JDK's engine that serves; BoringSSL never takes a second
  /// handshake.
  @Test
  void noConnectionHasASecondHandshake() throws Exception {
    open(new TestAuthority("ca", "secp521r1"));
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
    try (SSLSocket socket =
        (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", number(1))) {
      socket.setEnabledProtocols(new String[] {"TLSv1.2"});
      socket.startHandshake();
      assertThrows(
          IOException.class,
          () -> {
            socket.startHandshake();
            socket
                .getOutputStream()
                .write("GET /none HTTP/1.1\r\nHost: x\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            if (socket.getInputStream().read() < 0) {
              throw new SSLException("closed");
            }
          });
    }
  }

  private static final class Kv extends KVGrpc.KVImplBase {
    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> answer) {
      answer.onNext(RangeResponse.getDefaultInstance());
      answer.onCompleted();
    }
  }
}
