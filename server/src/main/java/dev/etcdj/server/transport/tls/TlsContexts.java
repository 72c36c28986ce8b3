package dev.etcdj.server.transport.tls;

import dev.etcdj.proto.x509.ChainTrustManager;
import dev.etcdj.proto.x509.ChainVerifier;
import dev.etcdj.proto.x509.DiallingProvider;
import dev.etcdj.proto.x509.HandshakeLimits;
import dev.etcdj.proto.x509.LenientCertificateProvider;
import dev.etcdj.proto.x509.ParsedCertificate;
import dev.etcdj.proto.x509.SingleKeyManager;
import dev.etcdj.server.config.TlsConfig;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslCachingX509KeyManagerFactory;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import io.netty.handler.ssl.util.KeyManagerFactoryWrapper;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/// What connections are made with, both ways, from one reading of the files. Closed by
/// [#release]; connections that stand keep what they need of it.
final class TlsContexts {
  /// How long a handshake may take.
  private static final long HANDSHAKE_SECONDS = 10;

  private static final String ONE_HANDSHAKE = "jdk.tls.rejectClientInitiatedRenegotiation";

  /// Set to true, it selects BoringSSL also for connections on which a certificate is received.
  private static final String PREFER_BORINGSSL = "etcdj.tls.preferBoringSsl";

  /// A resumed session skips verification, so that an expired certificate would stay good. Zero
  /// would select the engine's default.
  private static final int SESSION_SECONDS = 1;

  static {
    HandshakeLimits.raise();
    LenientCertificateProvider.install();
    // The JDK's engine would compute as many handshakes on a connection as its client likes. It
    // reads this when it first serves one.
    if (System.getProperty(ONE_HANDSHAKE) == null) {
      System.setProperty(ONE_HANDSHAKE, "true");
    }
  }

  private final @Nullable SslContext accepting;

  /// Prefers h2 where `accepting` prefers HTTP/1.1.
  private final @Nullable SslContext acceptingGrpc;

  private final SslContext dialling;
  private final Map<String, X509Certificate> firstToExpire;

  private TlsContexts(
      @Nullable SslContext accepting,
      @Nullable SslContext acceptingGrpc,
      SslContext dialling,
      Map<String, X509Certificate> firstToExpire) {
    this.accepting = accepting;
    this.acceptingGrpc = acceptingGrpc;
    this.dialling = dialling;
    this.firstToExpire = firstToExpire;
  }

  /// @param selfSigned the certificates of dialled members are not verified
  static TlsContexts of(
      TlsConfig config, TlsFiles files, Tls.Kind kind, boolean selfSigned, InstantSource clock)
      throws IOException {
    ChainVerifier verifier =
        files.authorities().isEmpty()
            ? ChainVerifier.trustingSystem(clock)
            : ChainVerifier.trusting(files.authorities(), clock);
    TrustManager rules = new MemberTrustManager(verifier, files.revoked(), config);
    SingleKeyManager shown = files.server();
    SslContext accepting =
        shown == null ? null : accepting(config, kind, shown, rules, "http/1.1", "h2");
    SslContext grpc = null;
    try {
      if (shown != null && kind == Tls.Kind.CLIENT) {
        grpc = accepting(config, kind, shown, rules, "h2", "http/1.1");
      }
      return new TlsContexts(
          accepting,
          grpc,
          dialling(config, files.client(), rules, selfSigned),
          firstToExpire(files));
    } catch (IOException | RuntimeException e) {
      ReferenceCountUtil.release(accepting);
      ReferenceCountUtil.release(grpc);
      throw e;
    }
  }

  /// BoringSSL costs less, but it refuses certificates that etcd accepts before any trust manager
  /// is asked: keys on P-521, Ed25519 keys, and a key usage without digitalSignature. So it serves
  /// only where all certificates of the handshake are known to suit it (ADR 20).
  private static SslProvider engine(@Nullable SingleKeyManager shown, boolean prefersJdk) {
    return (!prefersJdk || Boolean.getBoolean(PREFER_BORINGSSL))
            && (shown == null || suitsBoringSsl(shown.chain().getFirst()))
            && OpenSsl.isAvailable()
        ? SslProvider.OPENSSL_REFCNT
        : SslProvider.JDK;
  }

  private static boolean suitsBoringSsl(X509Certificate own) {
    boolean[] usage = own.getKeyUsage();
    PublicKey key = own.getPublicKey();
    return (usage == null || usage[0])
        && (key instanceof RSAPublicKey
            || (key instanceof ECPublicKey ec && ec.getParams().getOrder().bitLength() <= 384));
  }

  /// Without the cache BoringSSL would parse the key again in every handshake.
  private static KeyManagerFactory keys(SingleKeyManager shown, SslProvider engine) {
    KeyManagerFactory keys = new KeyManagerFactoryWrapper(shown);
    return engine == SslProvider.JDK ? keys : new OpenSslCachingX509KeyManagerFactory(keys);
  }

  private static SslContext accepting(
      TlsConfig config,
      Tls.Kind kind,
      SingleKeyManager shown,
      TrustManager rules,
      String... protocols)
      throws SSLException {
    boolean asks = config.asksForCertificate();
    // BoringSSL signs on the event loop, which on the peer port carries Raft's messages.
    SslProvider engine = engine(shown, asks || kind == Tls.Kind.PEER);
    ClientAuth clientAuth = asks ? ClientAuth.REQUIRE : ClientAuth.NONE;
    ApplicationProtocolConfig alpn =
        new ApplicationProtocolConfig(
            ApplicationProtocolConfig.Protocol.ALPN,
            ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
            ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
            protocols);
    if (engine == SslProvider.JDK) {
      // Netty's builder tests its server context once with a built-in key, and loads Bouncy Castle
      // to read it. That costs more than the rest of a member's start.
      return new JdkSslContext(
          jdkServerContext(shown, rules),
          false,
          ciphers(config),
          SupportedCipherSuiteFilter.INSTANCE,
          alpn,
          clientAuth,
          versions(config).toArray(String[]::new),
          false);
    }
    return common(SslContextBuilder.forServer(keys(shown, engine)), config, engine)
        .trustManager(rules)
        .clientAuth(clientAuth)
        .applicationProtocolConfig(alpn)
        .build();
  }

  private static SSLContext jdkServerContext(SingleKeyManager shown, TrustManager rules)
      throws SSLException {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[] {shown}, new TrustManager[] {rules}, null);
      context.getServerSessionContext().setSessionTimeout(SESSION_SECONDS);
      return context;
    } catch (GeneralSecurityException e) {
      throw new SSLException("cannot create a TLS context: " + e, e);
    }
  }

  private static SslContext dialling(
      TlsConfig config, @Nullable SingleKeyManager shown, TrustManager rules, boolean selfSigned)
      throws SSLException {
    // etcd's members make their own certificates on P-521.
    SslProvider engine = selfSigned ? SslProvider.JDK : engine(shown, true);
    SslContextBuilder builder = common(SslContextBuilder.forClient(), config, engine);
    // BoringSSL refuses a server without a certificate by itself.
    builder.sslContextProvider(engine == SslProvider.JDK ? DiallingProvider.INSTANCE : null);
    if (shown != null) {
      builder.keyManager(keys(shown, engine));
    }
    // No CA vouches for certificates that members have made themselves. The trust manager checks
    // the host name, so the engine need not.
    return builder
        .trustManager(selfSigned ? ChainTrustManager.skippingVerification() : rules)
        .endpointIdentificationAlgorithm("")
        .build();
  }

  private static SslContextBuilder common(
      SslContextBuilder builder, TlsConfig config, SslProvider engine) throws SSLException {
    return builder
        .sslProvider(engine)
        .option(OpenSslContextOption.MAX_CERTIFICATE_LIST_BYTES, HandshakeLimits.MESSAGE_BYTES)
        .protocols(versions(config))
        .sessionTimeout(SESSION_SECONDS)
        .ciphers(ciphers(config), SupportedCipherSuiteFilter.INSTANCE);
  }

  private static List<String> ciphers(TlsConfig config) throws SSLException {
    return Stream.concat(
            CipherSuites.TLS_13.stream(), CipherSuites.forTls12(config.cipherSuites()).stream())
        .toList();
  }

  private static List<String> versions(TlsConfig config) throws SSLException {
    List<String> suites = CipherSuites.forTls12(config.cipherSuites());
    List<String> versions = new ArrayList<>();
    if (!config.maxVersion().equals("TLS1.2")) {
      versions.add("TLSv1.3");
    }
    if (!config.minVersion().equals("TLS1.3") && !suites.isEmpty()) {
      versions.add("TLSv1.2");
    }
    if (versions.isEmpty()) {
      throw new SSLException(
          "none of the cipher suites " + config.cipherSuites() + " is available for TLS1.2");
    }
    return versions;
  }

  private static Map<String, X509Certificate> firstToExpire(TlsFiles files) {
    Map<String, X509Certificate> first = new TreeMap<>();
    if (files.server() != null) {
      first.put("server", firstToExpire(files.server().chain()));
    }
    if (files.client() != null) {
      first.put("client", firstToExpire(files.client().chain()));
    }
    if (!files.authorities().isEmpty()) {
      first.put("ca", firstToExpire(files.authorities()));
    }
    return first;
  }

  private static X509Certificate firstToExpire(List<ParsedCertificate> certificates) {
    return certificates.stream()
        .min(Comparator.comparing(ParsedCertificate::getNotAfter))
        .orElseThrow();
  }

  /// Of each chain or set of CAs the certificate that expires first, by what it is for.
  Map<String, X509Certificate> firstToExpire() {
    return firstToExpire;
  }

  /// @param tasks runs the engine's delegated tasks
  SslHandler accepting(ByteBufAllocator alloc, boolean grpc, Executor tasks) {
    SslContext context = grpc ? acceptingGrpc : accepting;
    if (context == null) {
      throw new IllegalStateException("no certificate to show");
    }
    return limited(context.newHandler(alloc, tasks));
  }

  SslHandler dialling(ByteBufAllocator alloc, String host, int port, Executor tasks) {
    return limited(dialling.newHandler(alloc, host, port, tasks));
  }

  private static SslHandler limited(SslHandler handler) {
    handler.setHandshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS);
    return handler;
  }

  void release() {
    ReferenceCountUtil.release(accepting);
    ReferenceCountUtil.release(acceptingGrpc);
    ReferenceCountUtil.release(dialling);
  }
}
