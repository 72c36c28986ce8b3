package dev.etcdj.server.transport.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.etcdj.proto.x509.ParsedCertificate;
import dev.etcdj.proto.x509.Pem;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.TlsConfig;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.concurrent.ImmediateExecutor;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a peer is let in if any name of its address is in its certificate, and nothing that
/// it sends is read before. Source: `isHostInDNS` in etcd's `listener_tls.go`.
@Timeout(60)
class PeerAddressesTest {
  private static final InetAddress FROM = InetAddress.ofLiteral("192.0.2.7");

  private @TempDir Path folder;

  private static PeerAddresses named(String... names) {
    return new PeerAddresses(_ -> List.of(), _ -> List.of(names));
  }

  @Test
  void aWildcardCoversAnyNameOfTheAddressAtAnyDepth() throws Exception {
    ParsedCertificate wildcard =
        Pem.certificates(new ChainGenerator(folder).write("leaf:san-wildcard")).getFirst();
    named("other.test", "etcd-0.peers.in.test").require(wildcard, FROM);
    assertEquals(
        "tls: \"192.0.2.7\" does not match any of DNSNames [\"*.in.test\"]",
        assertThrows(
                RefusedCertificate.class,
                () -> named("in.test", "within.test").require(wildcard, FROM))
            .getMessage());
  }

  @Test
  void findsAllNamesInTheHostsFileOrElseInDns() throws Exception {
    Path hosts =
        Files.writeString(
            folder.resolve("hosts"), "192.0.2.8 a b # c\n\n192.0.2.9 d\n192.0.2.8\te.\n");
    try (DatagramSocket dns = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
      FutureTask<String> question = new FutureTask<>(() -> answerWithTwoNames(dns));
      Thread.ofVirtual().start(question);
      String server = "dns://127.0.0.1:" + dns.getLocalPort();
      assertEquals(
          List.of("a", "b", "e"),
          PeerAddresses.namesOf(InetAddress.ofLiteral("192.0.2.8"), hosts, server));
      assertEquals(List.of("x", "y"), PeerAddresses.namesOf(FROM, hosts, server));
      assertEquals("\0017\0012\0010\003192\007in-addr\004arpa", question.get());
    }
  }

  /// Returns the name that was asked for (RFC 1035 §4.1).
  private static String answerWithTwoNames(DatagramSocket dns) throws IOException {
    DatagramPacket query = new DatagramPacket(new byte[512], 512);
    dns.receive(query);
    ByteBuffer reply = ByteBuffer.allocate(512).put(query.getData(), 0, query.getLength());
    reply.putShort(2, (short) 0x8180).putShort(6, (short) 2);
    for (char name : new char[] {'x', 'y'}) {
      reply.putShort((short) 0xc00c).putShort((short) 12).putShort((short) 1).putInt(60);
      reply.putShort((short) 3).put(new byte[] {1, (byte) name, 0});
    }
    dns.send(new DatagramPacket(reply.array(), reply.position(), query.getSocketAddress()));
    return new String(query.getData(), 12, query.getLength() - 17, StandardCharsets.US_ASCII);
  }

  @Test
  void nothingIsReadBeforeTheLookupHasPassed() throws Exception {
    ChainGenerator chains = new ChainGenerator(folder);
    Path own = chains.write("leaf:shown");
    Path trusted = chains.writeTrusted();
    TlsConfig config =
        ServerConfig.builder()
            .peers(it -> it.tls(tls -> tls.certificate(own, own).trustedCa(trusted)))
            .build()
            .peers()
            .tls();
    TlsContexts contexts =
        TlsContexts.of(config, TlsFiles.read(config), Tls.Kind.PEER, false, InstantSource.system());
    for (String name : List.of(ChainGenerator.HOST, "other.test")) {
      List<Runnable> lookups = new ArrayList<>();
      EmbeddedChannel server =
          new EmbeddedChannel() {
            @Override
            protected SocketAddress remoteAddress0() {
              return new InetSocketAddress(FROM, 1);
            }
          };
      server
          .pipeline()
          .addLast(contexts.accepting(server.alloc(), false, ImmediateExecutor.INSTANCE));
      server.pipeline().addLast(new PeerAddressCheck(named(name), lookups::add));
      EmbeddedChannel client = new EmbeddedChannel();
      client
          .pipeline()
          .addLast(
              contexts.dialling(
                  client.alloc(), ChainGenerator.HOST, 2380, ImmediateExecutor.INSTANCE));
      client.writeAndFlush(Unpooled.wrappedBuffer(new byte[] {42}));
      while (move(client, server) | move(server, client)) {}
      assertNull(server.readInbound());
      assertFalse(server.config().isAutoRead());

      lookups.getFirst().run();
      server.runPendingTasks();
      boolean passes = name.equals(ChainGenerator.HOST);
      assertEquals(passes, server.isOpen());
      assertEquals(passes ? Unpooled.wrappedBuffer(new byte[] {42}) : null, server.readInbound());
      client.finishAndReleaseAll();
      server.finishAndReleaseAll();
    }
  }

  private static boolean move(EmbeddedChannel from, EmbeddedChannel to) {
    ByteBuf bytes = from.readOutbound();
    if (bytes != null) {
      to.writeInbound(bytes);
    }
    return bytes != null;
  }
}
