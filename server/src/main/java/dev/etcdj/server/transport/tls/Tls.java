package dev.etcdj.server.transport.tls;

import dev.etcdj.proto.x509.ChainVerifier;
import dev.etcdj.proto.x509.ParsedCertificate;
import dev.etcdj.server.config.TlsConfig;
import dev.etcdj.server.config.Urls;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.ReferenceCounted;
import io.netty.util.concurrent.ImmediateExecutor;
import java.io.IOException;
import java.net.URI;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// TLS of one kind of port: for the connections it accepts and for those this member makes to its
/// like. Nothing is loaded before the first of them, or [#load].
///
/// Files that have changed are read again by [#look]. A new connection is made with what was read
/// last, and one that stands is closed only if its certificate is revoked. Any thread.
public final class Tls {
  private static final Logger LOG = LoggerFactory.getLogger(Tls.class);
  private static final byte HANDSHAKE_RECORD = 22;
  private static final Duration BETWEEN_EXPIRY_WARNINGS = Duration.ofHours(1);

  // Set before a port listens, and read by the event loops.
  private volatile Runnable onCertificateFailure = () -> {};

  private final Kind kind;
  private final LargeHandshakes largeHandshakes;
  private final CertifiedConnections connections;
  private final TlsConfig config;
  private final InstantSource clock;

  /// Whether auto TLS is in effect, so that the certificates of dialled members are not verified.
  private final boolean selfSigned;

  private final DialFailures dialFailures = new DialFailures();

  // Guarded by this.
  private @Nullable TlsContexts contexts;
  private String stamp = "";
  private String refused = "";
  private boolean told;
  private Instant nextExpiryWarning = Instant.MIN;

  /// Whose connections these are.
  public enum Kind {
    CLIENT,
    /// Certificates may name the addresses they are used from, and those are looked up.
    PEER;

    String text() {
      return this == CLIENT ? "client" : "peer";
    }
  }

  public Tls(Kind kind, TlsConfig config, InstantSource clock) {
    this(
        kind, config, clock, config.auto() && config.certificate() == null && config.key() == null);
  }

  private Tls(Kind kind, TlsConfig config, InstantSource clock, boolean selfSigned) {
    this.selfSigned = selfSigned;
    this.kind = kind;
    this.largeHandshakes = new LargeHandshakes(kind.text());
    this.connections = new CertifiedConnections(kind.text());
    this.config = config;
    this.clock = clock;
  }

  /// The same, with a certificate of the member's own making where the settings ask for one. It is
  /// kept below the data folder.
  ///
  /// @param hosts what the certificate is for
  public static Tls of(
      Kind kind, TlsConfig config, Path dataDir, List<String> hosts, InstantSource clock)
      throws IOException {
    if (!config.auto()) {
      return new Tls(kind, config, clock);
    }
    if (config.certificate() != null || config.key() != null) {
      LOG.warn("ignoring {} auto TLS since certs given", kind.text());
      return new Tls(kind, config, clock);
    }
    Path folder = dataDir.resolve("fixtures").resolve(kind.text());
    SelfSigned.ensure(folder, hosts, config.selfSignedYears(), clock.instant());
    return new Tls(
        kind,
        config.withCertificate(
            folder.resolve(SelfSigned.CERTIFICATE), folder.resolve(SelfSigned.KEY)),
        clock,
        true);
  }

  /// Refuses settings that would not protect what they seem to. Reads no file.
  ///
  /// @throws IOException with etcd's words for what is wrong
  public static void check(TlsConfig config) throws IOException {
    CipherSuites.check(config.cipherSuites());
    if (config.isSet()
        && !config.allowedNames().isEmpty()
        && !config.allowedHostnames().isEmpty()) {
      throw new IOException(
          "AllowedCNs and AllowedHostnames are mutually exclusive (cns=%s, hostnames=%s)"
              .formatted(quoted(config.allowedNames()), quoted(config.allowedHostnames())));
    }
  }

  static String quoted(List<String> names) {
    return "[\"" + String.join("\" \"", names) + "\"]";
  }

  /// Reads the files unless that was done.
  ///
  /// @throws IOException when they cannot be used, with one line that says why
  public synchronized void load() throws IOException {
    warnOfExpiry(loaded());
    boolean verifies = config.clientCertAuth() || (kind == Kind.PEER && !selfSigned);
    if (verifies && config.trustedCa() == null) {
      // Otherwise the first handshake would read the system's CAs on an event loop.
      ChainVerifier.trustingSystem(clock).preload();
    }
  }

  private TlsContexts loaded() throws IOException {
    TlsContexts ready = contexts;
    if (ready == null) {
      stamp = TlsFiles.stamp(config);
      ready = read();
      contexts = ready;
    }
    return ready;
  }

  private TlsContexts read() throws IOException {
    if (config.revoked() != null) {
      // A revocation counts also while another file cannot be used.
      connections.revoke(TlsFiles.revoked(config.revoked()));
    }
    return TlsContexts.of(config, TlsFiles.read(config), kind, selfSigned, clock);
  }

  /// Returns `handler`, and closes its connection once the other side's certificate is revoked.
  private SslHandler untilRevoked(Channel channel, SslHandler handler) {
    if (config.revoked() != null) {
      connections.add(channel, handler);
    }
    return handler;
  }

  /// Reads the files again if they have changed. What cannot be used is not taken; that is told
  /// once, and not before it has stayed so for two looks, because files are exchanged one by one.
  /// Blocks on the disk.
  public synchronized void look() {
    TlsContexts old = contexts;
    if (old == null) {
      return;
    }
    warnOfExpiry(old);
    String now = TlsFiles.stamp(config);
    if (now.equals(stamp)) {
      refused = "";
      return;
    }
    boolean again = now.equals(refused);
    if (again && told) {
      return;
    }
    try {
      contexts = read();
      old.release();
      nextExpiryWarning = Instant.MIN;
      stamp = now;
      refused = "";
      LOG.info("read the changed certificates for {} connections", kind.text());
    } catch (IOException | RuntimeException e) {
      refused = now;
      told = again;
      if (again) {
        LOG.atWarn()
            .addKeyValue("error", e.getMessage())
            .log("cannot use the changed certificates for {} connections; keeping", kind.text());
      }
    }
  }

  /// The member goes on with an expired certificate, because a new file is read without a restart.
  private void warnOfExpiry(TlsContexts current) {
    Instant now = clock.instant();
    if (now.isBefore(nextExpiryWarning)) {
      return;
    }
    for (var first : current.firstToExpire().entrySet()) {
      Instant end = first.getValue().getNotAfter().toInstant();
      Path file =
          switch (first.getKey()) {
            case "server" -> config.certificate();
            case "client" -> config.clientCertificate();
            default -> config.trustedCa();
          };
      if (file != null && now.isAfter(end)) {
        nextExpiryWarning = now.plus(BETWEEN_EXPIRY_WARNINGS);
        LOG.atWarn()
            .addKeyValue("path", file.toString())
            .addKeyValue("not-after", end.toString())
            .log("a certificate for {} connections has expired", kind.text());
      }
    }
  }

  /// Puts TLS before everything else on an accepted connection.
  ///
  /// @param plainToo whoever does not begin with a handshake is served without TLS
  public void accept(ChannelPipeline pipeline, boolean plainToo) {
    accept(pipeline, plainToo, false);
  }

  /// The same for a client port that serves gRPC: a client that offers both protocols gets HTTP/2.
  public void acceptGrpc(ChannelPipeline pipeline, boolean plainToo) {
    accept(pipeline, plainToo, true);
  }

  private void accept(ChannelPipeline pipeline, boolean plainToo, boolean grpc) {
    if (plainToo) {
      pipeline.addFirst(new FirstByte(grpc));
    } else {
      pipeline.addFirst(acceptingHandlers(pipeline, grpc).toArray(ChannelHandler[]::new));
    }
  }

  /// In the order in which bytes from the socket pass them.
  private List<ChannelHandler> acceptingHandlers(ChannelPipeline pipeline, boolean grpc) {
    HandshakeOffload offload = kind == Kind.PEER ? new HandshakeOffload(pipeline.channel()) : null;
    SslHandler handler =
        handler(pipeline.channel(), grpc, offload != null ? offload : ImmediateExecutor.INSTANCE);
    List<ChannelHandler> handlers =
        new ArrayList<>(
            List.of(
                offload != null ? offload : takeTurns(pipeline, handler),
                largeHandshakes.handler(handler),
                handler,
                new Handshake(kind.text(), onCertificateFailure)));
    if (kind == Kind.PEER && config.asksForCertificate() && !config.skipClientSanVerification()) {
      handlers.add(new PeerAddressCheck(PeerAddresses.ofSystem(), Tls::lookUpAside));
    }
    return handlers;
  }

  /// Stands before `handler` until its handshake is over.
  private static HandshakeTurns takeTurns(ChannelPipeline pipeline, SslHandler handler) {
    HandshakeTurns turns = new HandshakeTurns();
    handler
        .handshakeFuture()
        .addListener(
            handshake -> {
              // A connection that has ended has taken its handlers along.
              if (handshake.isSuccess()) {
                pipeline.remove(turns);
              }
            });
    return turns;
  }

  /// The common name in the certificate that the other side of an accepted connection has shown,
  /// where certificates stand for users, maybe empty (AUTH-43); else null.
  public @Nullable String identity(ChannelPipeline pipeline) {
    ParsedCertificate shown = config.clientCertAuth() ? shownCertificate(pipeline) : null;
    return shown == null ? null : shown.commonName();
  }

  /// The verified certificate of the other side; null without TLS or without a certificate.
  static @Nullable ParsedCertificate shownCertificate(ChannelPipeline pipeline) {
    SslHandler handler = pipeline.get(SslHandler.class);
    if (handler == null) {
      return null;
    }
    try {
      return ParsedCertificate.of(handler.engine().getSession().getPeerCertificates()[0]);
    } catch (SSLPeerUnverifiedException | CertificateException none) {
      return null;
    }
  }

  private synchronized SslHandler handler(Channel channel, boolean grpc, Executor tasks) {
    TlsContexts ready = contexts;
    if (ready == null) {
      throw new IllegalStateException("certificates are loaded before anybody may connect");
    }
    return untilRevoked(channel, ready.accepting(channel.alloc(), grpc, tasks));
  }

  /// Prepares TLS for a connection that this member makes to a peer. Nothing may be written to the
  /// connection meanwhile.
  ///
  /// @param host what the other side's certificate has to be for
  /// @return completes on the channel's event loop, when TLS stands before everything else; fails
  ///     if the files cannot be used or the connection closes
  public CompletableFuture<Void> dial(Channel channel, String host, int port) {
    HandshakeOffload offload = new HandshakeOffload(channel);
    CompletableFuture<SslHandler> prepared = new CompletableFuture<>();
    channel
        .closeFuture()
        .addListener(_ -> prepared.completeExceptionally(new ClosedChannelException()));
    offload.execute(
        () -> {
          try {
            SslHandler handler = dialling(channel, host, port, offload);
            if (!(handler.engine() instanceof ReferenceCounted)) {
              // The JDK's engine computes its key shares here, and not in a delegated task.
              handler.engine().beginHandshake();
            }
            if (!prepared.complete(handler)) {
              ReferenceCountUtil.release(handler.engine());
            }
          } catch (IOException | RuntimeException | OutOfMemoryError failure) {
            prepared.completeExceptionally(failure);
          }
        });
    return prepared.handleAsync(
        (handler, failure) -> {
          if (failure != null) {
            throw new CompletionException(failure);
          }
          channel
              .pipeline()
              .addFirst(
                  largeHandshakes.handler(handler),
                  handler,
                  dialFailures.handler(host + ":" + port));
          // The handler sends nothing by itself for a handshake that has begun.
          channel.flush();
          return null;
        },
        channel.eventLoop());
  }

  private synchronized SslHandler dialling(Channel channel, String host, int port, Executor tasks)
      throws IOException {
    return untilRevoked(channel, loaded().dialling(channel.alloc(), host, port, tasks));
  }

  /// One thread for each connection at most, so the connection limit bounds them.
  private static void lookUpAside(Runnable lookup) {
    Thread.ofPlatform().name("tls-lookup").daemon().start(lookup);
  }

  /// The certificate that expires first, by what it is for; empty before they are loaded.
  public synchronized Map<String, X509Certificate> firstToExpire() {
    TlsContexts ready = contexts;
    return ready == null ? Map.of() : ready.firstToExpire();
  }

  /// Days until the certificates end, by what they are for; empty before they are loaded.
  public Map<String, Long> daysLeft() {
    Instant now = clock.instant();
    Map<String, Long> days = new TreeMap<>();
    firstToExpire()
        .forEach(
            (use, first) ->
                days.put(use, Duration.between(now, first.getNotAfter().toInstant()).toDays()));
    return days;
  }

  /// Decides between TLS and plain text.
  private final class FirstByte extends ByteToMessageDecoder {
    private final boolean grpc;

    FirstByte(boolean grpc) {
      this.grpc = grpc;
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
      if (in.getByte(in.readerIndex()) == HANDSHAKE_RECORD) {
        for (ChannelHandler handler : acceptingHandlers(ctx.pipeline(), grpc).reversed()) {
          ctx.pipeline().addAfter(ctx.name(), null, handler);
        }
      }
      ctx.pipeline().remove(this);
    }
  }

  /// Names of the machine's own that `urls` bring along, for [#of].
  public static List<String> hosts(List<URI> urls) {
    List<String> hosts = new ArrayList<>();
    for (URI url : urls) {
      if (url.getHost() != null || url.getScheme().startsWith("http")) {
        hosts.add(Urls.host(url));
      }
    }
    return hosts;
  }

  /// Runs `action` whenever the handshake of an accepted connection fails because of a certificate.
  public void onCertificateFailure(Runnable action) {
    onCertificateFailure = action;
  }
}
