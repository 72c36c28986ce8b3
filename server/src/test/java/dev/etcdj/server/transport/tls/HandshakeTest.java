package dev.etcdj.server.transport.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.TlsConfig;
import dev.etcdj.testkit.LargeCertificates;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/// Guarantee: the TLS engine carries every certificate that etcd accepts, settings protect what
/// they seem to, and a failure is logged with its cause. Method: real handshakes on loopback.
/// Source: etcd 3.7.1 with the same certificates and flags.
@Timeout(30)
class HandshakeTest {
  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final Logger logger = (Logger) LoggerFactory.getLogger("dev.etcdj.server.transport.tls");
  private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          lines.add(event.getFormattedMessage() + " " + event.getKeyValuePairs());
        }
      };
  private @TempDir Path folder;
  private ChainGenerator chains;

  @BeforeEach
  void listenToTheLog() {
    chains = new ChainGenerator(folder);
    appender.start();
    logger.setLevel(Level.WARN);
    logger.addAppender(appender);
  }

  @AfterEach
  void close() {
    logger.detachAppender(appender);
    logger.setLevel(null);
    loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
  }

  private static TlsConfig config(Consumer<TlsConfig.Builder> settings) throws Exception {
    return ServerConfig.builder().peers(it -> it.tls(settings)).build().peers().tls();
  }

  private Tls load(Consumer<TlsConfig.Builder> settings) throws Exception {
    Tls tls =
        Tls.of(Tls.Kind.PEER, config(settings), folder, List.of("a_1"), InstantSource.system());
    tls.load();
    return tls;
  }

  /// Trusts this chain and those before it. No name is looked up.
  private Tls member(String chain, Consumer<TlsConfig.Builder> more) throws Exception {
    Path own = chains.write(chain);
    Path trusted = chains.writeTrusted();
    return load(
        it ->
            more.accept(
                it.certificate(own, own)
                    .trustedCa(trusted)
                    .clientCertAuth(true)
                    .skipClientSanVerification(true)));
  }

  /// The user that the accepting side sees, or the error that the dialling side gets.
  private String connect(Tls accepting, Tls dialling) throws Exception {
    Channel listener =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerSocketChannel.class)
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    accepting.accept(channel.pipeline(), false);
                    channel.pipeline().addLast(new TellUser(accepting));
                  }
                })
            .bind(InetAddress.getLoopbackAddress(), 0)
            .sync()
            .channel();
    Outcome outcome = new Outcome();
    Channel client =
        new Bootstrap()
            .group(loop)
            .channel(NioSocketChannel.class)
            .handler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    channel.pipeline().addLast(outcome);
                  }
                })
            .connect(listener.localAddress())
            .sync()
            .channel();
    try {
      dialling.dial(client, ChainGenerator.HOST, 2380).get();
      client.writeAndFlush(Unpooled.wrappedBuffer(new byte[1]));
      return outcome.text.get();
    } finally {
      client.close();
      listener.close();
    }
  }

  private void awaitLine(String start, String part) throws InterruptedException {
    for (String line = ""; !line.startsWith(start) || !line.contains(part); ) {
      line = lines.take();
    }
  }

  @Test
  void carriesWhatEtcdAcceptsInBothDirections() throws Exception {
    for (String chain : List.of("leaf:ed25519", "leaf:encipher", "leaf:rsa1024 leaf:encipher")) {
      for (String version : List.of("TLS1.2", "TLS1.3")) {
        Tls unusual = member(chain, it -> it.maxVersion(version));
        Tls plain = member("leaf:shown", _ -> {});
        // Reads the CA file again, which has the second chain's root now.
        unusual.look();
        assertEquals("user app", connect(plain, unusual), chain + " " + version);
        assertEquals("user app", connect(unusual, plain), chain + " " + version);
      }
    }
    Tls nameless = member("leaf:subject-empty", _ -> {});
    assertEquals("user ", connect(nameless, nameless));
    Tls twoNames = member("leaf:subject-root-then-app", _ -> {});
    assertEquals("user app", connect(twoNames, twoNames));
  }

  @Test
  void carriesChainsAndCaListsAsLargeAsGoDoes() throws Exception {
    LargeCertificates files = LargeCertificates.write(folder, ChainGenerator.HOST);
    for (String version : List.of("TLS1.2", "TLS1.3")) {
      Tls large =
          member(
              "leaf:shown",
              it ->
                  it.certificate(files.chain(), files.key())
                      .trustedCa(files.ca())
                      .maxVersion(version));
      assertEquals("user app", connect(large, large), version);
      assertEquals("user app", connect(large, large), version + ", offering the first session");
    }
  }

  @Test
  void unfinishedLargeHandshakesAreClosedOldestFirst() throws Exception {
    Tls accepting = member("leaf:shown", _ -> {});
    int records = 14;
    int fitting = LargeHandshakes.MAX_BYTES / (records * 16_005 - LargeHandshakes.FREE_BYTES);
    EmbeddedChannel small = unfinishedHello(accepting, 1);
    List<EmbeddedChannel> large = new ArrayList<>();
    for (int i = 0; i <= fitting; i++) {
      large.add(unfinishedHello(accepting, records));
    }
    assertFalse(large.removeFirst().isOpen());
    large.removeLast().finishAndReleaseAll();
    large.add(unfinishedHello(accepting, records));
    assertTrue(small.isOpen() && large.stream().allMatch(Channel::isOpen));
    small.finishAndReleaseAll();
    large.forEach(EmbeddedChannel::finishAndReleaseAll);
  }

  /// Receives the first records of a ClientHello of 250,000 bytes.
  private static EmbeddedChannel unfinishedHello(Tls accepting, int records) {
    EmbeddedChannel channel = new EmbeddedChannel();
    channel.freezeTime();
    accepting.accept(channel.pipeline(), false);
    for (int i = 0; i < records; i++) {
      channel.writeInbound(
          Unpooled.buffer()
              .writeMedium(0x160303)
              .writeShort(16_000)
              .writeByte(1)
              .writeMedium(250_000)
              .writeZero(16_000 - 4));
    }
    return channel;
  }

  @Test
  void aPortThatAsksForNoCertificateServesWithEveryKindOfOwn() throws Exception {
    for (String chain : List.of("leaf:ed25519", "leaf:encipher", "leaf:subject-empty")) {
      Tls open = member(chain, it -> it.trustedCa(null).clientCertAuth(false));
      assertEquals("user null", connect(open, member("leaf:shown", _ -> {})), chain);
    }
  }

  @Test
  void autoTlsIsIgnoredBesideCertificates() throws Exception {
    Tls dialling = member("leaf:shown", it -> it.auto(true));
    awaitLine("ignoring peer auto TLS since certs given", "");
    String refusal =
        "tls: failed to verify certificate: x509: certificate signed by unknown authority";
    assertEquals(refusal, connect(member("leaf:shown", _ -> {}), dialling));
    awaitLine("TLS connection to peer failed", refusal);
  }

  @Test
  void aRefusedPeerHearsWhy() throws Exception {
    assumeTrue(
        SSLEngine.class.getModule().isOpen("sun.security.ssl", getClass().getModule()),
        "needs the JVM options of the launcher");
    Tls strict = member("leaf:shown", it -> it.allowedNames(List.of("other")));
    Tls known =
        member(
            "leaf:shown", it -> it.certificate(folder.resolve("1.pem"), folder.resolve("1.pem")));
    assertEquals("remote error: tls: bad certificate", connect(strict, known));
    awaitLine("TLS connection to peer failed", "remote error: tls: bad certificate");
    assertEquals(
        "remote error: tls: unknown certificate authority",
        connect(strict, member("leaf:shown", _ -> {})));
  }

  @Test
  void aMisspeltCipherSuiteIsRefused() throws Exception {
    TlsConfig misspelt = config(it -> it.cipherSuites(List.of("ECDHE-ECDSA-AES128-GCM-SHA256")));
    assertEquals(
        "unexpected TLS cipher suite \"ECDHE-ECDSA-AES128-GCM-SHA256\"",
        assertThrows(IOException.class, () -> Tls.check(misspelt)).getMessage());
    Tls.check(config(it -> it.cipherSuites(List.of("TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305"))));
  }

  @Test
  void suitesOfTls13AloneLeaveNoneForTls12() throws Exception {
    Tls strict =
        member(
            "leaf:shown",
            it ->
                it.trustedCa(null)
                    .clientCertAuth(false)
                    .cipherSuites(List.of("TLS_AES_128_GCM_SHA256")));
    assertEquals("user null", connect(strict, member("leaf:shown", _ -> {})));
    assertNotEquals(
        "user null", connect(strict, member("leaf:shown", it -> it.maxVersion("TLS1.2"))));
  }

  @Test
  void allowedNamesAndAllowedHostsExcludeEachOther() throws Exception {
    TlsConfig both =
        config(it -> it.auto(true).allowedNames(List.of("a")).allowedHostnames(List.of("b")));
    assertEquals(
        "AllowedCNs and AllowedHostnames are mutually exclusive (cns=[\"a\"], hostnames=[\"b\"])",
        assertThrows(IOException.class, () -> Tls.check(both)).getMessage());
  }

  @Test
  void warnsOnceAnHourWhenTheCertificateHasExpired() throws Exception {
    Path own = chains.write("leaf:shown");
    AtomicReference<Instant> now = new AtomicReference<>(Instant.now());
    Tls tls = new Tls(Tls.Kind.CLIENT, config(it -> it.certificate(own, own)), now::get);
    tls.load();
    for (Duration step :
        List.of(Duration.ZERO, Duration.ofDays(3), Duration.ofMinutes(59), Duration.ofMinutes(1))) {
      now.set(now.get().plus(step));
      tls.look();
    }
    List<String> warnings = lines.stream().filter(line -> line.contains(own.toString())).toList();
    assertEquals(2, warnings.size());
    assertTrue(warnings.getFirst().startsWith("a certificate for client connections has expired"));
  }

  @Test
  void autoTlsFilesThatAPowerFailureLeftEmptyAreMadeAgain() throws Exception {
    load(it -> it.auto(true));
    Files.write(folder.resolve("fixtures/peer/key.pem"), new byte[0]);
    Tls auto = load(it -> it.auto(true));
    assertEquals("user null", connect(auto, auto));
  }

  private static final class TellUser extends SimpleChannelInboundHandler<ByteBuf> {
    private final Tls tls;

    TellUser(Tls tls) {
      this.tls = tls;
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ctx, ByteBuf request) {
      ctx.writeAndFlush(
          Unpooled.copiedBuffer("user " + tls.identity(ctx.pipeline()), StandardCharsets.UTF_8));
    }
  }

  private static final class Outcome extends SimpleChannelInboundHandler<ByteBuf> {
    final CompletableFuture<String> text = new CompletableFuture<>();

    @Override
    protected void channelRead0(ChannelHandlerContext ctx, ByteBuf response) {
      text.complete(response.toString(StandardCharsets.UTF_8));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
      text.complete(cause.getMessage());
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
      text.complete("closed");
    }
  }
}
