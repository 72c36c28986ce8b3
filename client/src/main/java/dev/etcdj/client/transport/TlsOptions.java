package dev.etcdj.client.transport;

import dev.etcdj.proto.x509.ChainTrustManager;
import dev.etcdj.proto.x509.ChainVerifier;
import dev.etcdj.proto.x509.DiallingProvider;
import dev.etcdj.proto.x509.HandshakeLimits;
import dev.etcdj.proto.x509.Pem;
import dev.etcdj.proto.x509.SingleKeyManager;
import io.grpc.ChannelCredentials;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettySslContextChannelCredentials;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.File;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Objects;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/// The CA and the client certificate for TLS connections. All files are PEM, and one file may hold
/// both the certificate and its key. The client verifies the server's certificate by the rules of
/// Go's `crypto/x509`, as etcd's own client does. To receive chains as large as Go accepts, this
/// class sets the system properties `jdk.tls.maxHandshakeMessageSize` and
/// `jdk.tls.maxCertificateChainLength`, unless they are set. It also installs the security provider
/// `etcd-j-x509`, which changes only how the JVM parses the certificates of a handshake.
///
/// The client reads the files again for each new connection. While they are unusable, it keeps the
/// last usable ones.
///
/// ```java
/// builder.tls(new TlsOptions(new File("ca.pem"), null, null, false));
/// ```
///
/// @param caFile the CA certificates to trust; null to trust the CAs of the system
///     (`SSL_CERT_FILE`) and of the JDK
/// @param certFile the client's certificate chain, for mutual TLS; null to send no certificate
/// @param keyFile the certificate's unencrypted private key, as PKCS#8, PKCS#1 or SEC 1; required
///     with `certFile`
/// @param skipVerify whether to accept any server certificate; insecure, for tests only
/// @param keyManager if not null, it replaces `certFile` and `keyFile`
/// @param trustManager if not null, it replaces `caFile`, `skipVerify` and Go's rules
public record TlsOptions(
    @Nullable File caFile,
    @Nullable File certFile,
    @Nullable File keyFile,
    boolean skipVerify,
    @Nullable KeyManager keyManager,
    @Nullable TrustManager trustManager) {
  /// Trusts the CAs of the system and of the JDK, and sends no client certificate.
  public static final TlsOptions SYSTEM = new TlsOptions(null, null, null, false);

  static {
    HandshakeLimits.raise();
  }

  /// Creates options that use only files.
  public TlsOptions(
      @Nullable File caFile, @Nullable File certFile, @Nullable File keyFile, boolean skipVerify) {
    this(caFile, certFile, keyFile, skipVerify, null, null);
  }

  /// Returns a copy that takes the client's certificate from an `X509ExtendedKeyManager`.
  public TlsOptions withKeyManager(KeyManager value) {
    return new TlsOptions(
        caFile,
        certFile,
        keyFile,
        skipVerify,
        Objects.requireNonNull(value, "keyManager"),
        trustManager);
  }

  /// Returns a copy in which an `X509TrustManager` verifies the servers.
  public TlsOptions withTrustManager(TrustManager value) {
    return new TlsOptions(
        caFile,
        certFile,
        keyFile,
        skipVerify,
        keyManager,
        Objects.requireNonNull(value, "trustManager"));
  }

  /// Returns these settings for a gRPC channel.
  ///
  /// @throws IOException when a file cannot be read
  public ChannelCredentials credentials() throws IOException {
    return NettySslContextChannelCredentials.create(new ReloadingSslContext(this));
  }

  SslContext newContext() throws IOException {
    // gRPC would prefer BoringSSL, which refuses some certificates before our verifier is asked.
    SslContextBuilder context =
        GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
            .sslContextProvider(DiallingProvider.INSTANCE);
    KeyManager keys = keys();
    if (keys != null) {
      context.keyManager(keys);
    }
    return context.trustManager(trusted()).build();
  }

  /// Makes JDK sockets with these settings, for connections outside gRPC. It reads the files once.
  /// With a trust manager of your own, set the endpoint identification algorithm on each socket.
  ///
  /// @throws IOException when a file cannot be read
  public SSLSocketFactory sockets() throws IOException {
    return DiallingProvider.sockets(keys(), trusted());
  }

  private @Nullable KeyManager keys() throws IOException {
    if (keyManager != null) {
      return keyManager;
    }
    return certFile == null || keyFile == null
        ? null
        : SingleKeyManager.read(certFile.toPath(), keyFile.toPath());
  }

  private TrustManager trusted() throws IOException {
    if (trustManager != null) {
      return trustManager;
    }
    if (skipVerify) {
      return ChainTrustManager.skippingVerification();
    }
    ChainVerifier verifier =
        caFile == null
            ? ChainVerifier.trustingSystem(InstantSource.system())
            : ChainVerifier.trusting(Pem.certificates(caFile.toPath()), InstantSource.system());
    verifier.preload();
    return new ChainTrustManager(verifier);
  }
}
