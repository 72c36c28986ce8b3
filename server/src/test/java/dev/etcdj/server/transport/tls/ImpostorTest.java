package dev.etcdj.server.transport.tls;

import static dev.etcdj.testkit.ImpostorServer.certificate;
import static dev.etcdj.testkit.ImpostorServer.unsignedKeyExchange;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.etcdj.proto.x509.ChainTrustManager;
import dev.etcdj.proto.x509.ChainVerifier;
import dev.etcdj.proto.x509.DiallingProvider;
import dev.etcdj.proto.x509.Pem;
import dev.etcdj.proto.x509.SingleKeyManager;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.TlsConfig;
import dev.etcdj.testkit.ImpostorServer;
import dev.etcdj.testkit.TestAuthority;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.OpenSsl;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: on any JDK, a handshake ends unless the server proves that it has the key of its
/// certificate. Method: real handshakes with [ImpostorServer]. Source: RFC 5246 §7.4.2.
@Timeout(120)
class ImpostorTest {
  private static final String PREFER_BORINGSSL = "etcdj.tls.preferBoringSsl";

  private @TempDir Path folder;
  private Path ca;
  private Path chain;
  private Path key;
  private byte[] der;

  @BeforeEach
  void issue() throws Exception {
    ca = folder.resolve("ca");
    chain = folder.resolve("chain");
    key = folder.resolve("key");
    TestAuthority authority = new TestAuthority("ca");
    authority.write(ca);
    der = authority.issue("server", "127.0.0.1").write(chain, key).certificate().getEncoded();
  }

  private SSLSocketFactory sockets() throws IOException {
    return DiallingProvider.sockets(
        SingleKeyManager.read(chain, key),
        new ChainTrustManager(
            ChainVerifier.trusting(Pem.certificates(ca), InstantSource.system())));
  }

  private SSLException assertRefused(ImpostorServer server) throws Exception {
    try (server;
        SSLSocket socket = (SSLSocket) sockets().createSocket("127.0.0.1", server.port())) {
      SSLException error = assertThrows(SSLException.class, socket::startHandshake);
      assertTrue(server.wasRefused());
      return error;
    }
  }

  @Test
  void aSocketRefusesAServerWithoutACertificate() throws Exception {
    assertRefused(ImpostorServer.withoutCertificate());
  }

  @Test
  void aCopyOfTheRightCertificateAfterTheKeyExchangeIsRefused() throws Exception {
    assertRefused(new ImpostorServer(unsignedKeyExchange(), certificate(der)));
  }

  @Test
  void aCertificateInPemIsNotDecoded() throws Exception {
    Throwable error = assertRefused(new ImpostorServer(certificate(Files.readAllBytes(chain))));
    assertEquals("x509: malformed certificate", error.getCause().getMessage());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMemberRefusesAPeerWithoutACertificate(boolean boringSsl) throws Exception {
    assumeTrue(!boringSsl || OpenSsl.isAvailable());
    TlsConfig config =
        ServerConfig.builder()
            .peers(it -> it.tls(tls -> tls.certificate(chain, key).trustedCa(ca)))
            .build()
            .peers()
            .tls();
    EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    System.setProperty(PREFER_BORINGSSL, Boolean.toString(boringSsl));
    try (ImpostorServer server = ImpostorServer.withoutCertificate()) {
      Tls tls = new Tls(Tls.Kind.PEER, config, InstantSource.system());
      tls.load();
      Channel channel =
          new Bootstrap()
              .group(loop)
              .channel(NioSocketChannel.class)
              .handler(new ChannelInboundHandlerAdapter())
              .connect("127.0.0.1", server.port())
              .sync()
              .channel();
      tls.dial(channel, "127.0.0.1", server.port()).get();
      assertTrue(server.wasRefused());
    } finally {
      System.clearProperty(PREFER_BORINGSSL);
      loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }
  }

  /// The server's socket has the constraint too, as after `DiallingProvider.install`, and gets no
  /// certificate from its client.
  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void theOwnerOfTheKeyIsAccepted(String version) throws Exception {
    SSLSocketFactory sockets = sockets();
    try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"));
        SSLSocket client = (SSLSocket) sockets.createSocket("127.0.0.1", listener.getLocalPort());
        Socket accepted = listener.accept()) {
      SSLSocket server = (SSLSocket) sockets.createSocket(accepted, "127.0.0.1", 0, true);
      server.setUseClientMode(false);
      FutureTask<Integer> received = new FutureTask<>(() -> server.getInputStream().read());
      Thread.ofPlatform().daemon().start(received);
      client.setEnabledProtocols(new String[] {version});
      client.getOutputStream().write(7);
      assertEquals(7, received.get());
      // A close waits for the other side, which does not read any more.
      accepted.shutdownOutput();
    }
  }
}
