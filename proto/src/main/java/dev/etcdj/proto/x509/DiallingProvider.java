package dev.etcdj.proto.x509;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyManagementException;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.SecureRandom;
import java.security.Security;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/// Provides the TLS of every connection that this project dials with the JDK's engine. Its engines
/// and sockets are the JDK's own, and each has the constraint [CertificateFirst].
public final class DiallingProvider extends Provider {
  private static final long serialVersionUID = 1L;
  private static final String PROTOCOL = "TLS";

  /// For Netty's `SslContextBuilder.sslContextProvider`.
  public static final Provider INSTANCE =
      new DiallingProvider(Security.getProviders("SSLContext." + PROTOCOL)[0]);

  static {
    LenientCertificateProvider.install();
  }

  private DiallingProvider(Provider jdk) {
    super("etcd-j-tls", "1", "TLS that refuses a server without a certificate");
    putService(
        new Service(this, "SSLContext", PROTOCOL, Context.class.getName(), null, null) {
          @Override
          public Object newInstance(@Nullable Object parameter) throws NoSuchAlgorithmException {
            return new Context(SSLContext.getInstance(PROTOCOL, jdk));
          }
        });
  }

  /// Returns a factory of sockets, such as `HttpsURLConnection` needs.
  ///
  /// @param keys null to show no certificate
  public static SSLSocketFactory sockets(@Nullable KeyManager keys, TrustManager trust)
      throws IOException {
    try {
      SSLContext context = SSLContext.getInstance(PROTOCOL, INSTANCE);
      context.init(keys == null ? null : new KeyManager[] {keys}, new TrustManager[] {trust}, null);
      return context.getSocketFactory();
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot set up TLS: " + e.getMessage(), e);
    }
  }

  /// Installs it for the whole JVM, once, for a library that makes its own contexts or uses the
  /// default sockets of `HttpsURLConnection`. What those connections trust does not change.
  public static synchronized void install() {
    if (Security.insertProviderAt(INSTANCE, 1) != -1) {
      HttpsURLConnection.setDefaultSSLSocketFactory(
          new Sockets(HttpsURLConnection.getDefaultSSLSocketFactory()));
    }
  }

  private static final class Context extends SSLContextSpi {
    private final SSLContext jdk;

    Context(SSLContext jdk) {
      this.jdk = jdk;
    }

    @Override
    protected void engineInit(
        KeyManager @Nullable [] keys,
        TrustManager @Nullable [] trust,
        @Nullable SecureRandom random)
        throws KeyManagementException {
      jdk.init(keys, trust, random);
    }

    @Override
    protected SSLSocketFactory engineGetSocketFactory() {
      return new Sockets(jdk.getSocketFactory());
    }

    @Override
    protected SSLEngine engineCreateSSLEngine() {
      return CertificateFirst.require(jdk.createSSLEngine());
    }

    @Override
    protected SSLEngine engineCreateSSLEngine(@Nullable String host, int port) {
      return CertificateFirst.require(jdk.createSSLEngine(host, port));
    }

    @Override
    protected SSLServerSocketFactory engineGetServerSocketFactory() {
      return jdk.getServerSocketFactory();
    }

    @Override
    protected SSLSessionContext engineGetServerSessionContext() {
      return jdk.getServerSessionContext();
    }

    @Override
    protected SSLSessionContext engineGetClientSessionContext() {
      return jdk.getClientSessionContext();
    }

    @Override
    protected SSLParameters engineGetDefaultSSLParameters() {
      return jdk.getDefaultSSLParameters();
    }

    @Override
    protected SSLParameters engineGetSupportedSSLParameters() {
      return jdk.getSupportedSSLParameters();
    }
  }

  private static final class Sockets extends SSLSocketFactory {
    private final SSLSocketFactory jdk;

    Sockets(SSLSocketFactory jdk) {
      this.jdk = jdk;
    }

    private static Socket constrained(Socket socket) {
      return socket instanceof SSLSocket tls ? CertificateFirst.require(tls) : socket;
    }

    @Override
    public Socket createSocket() throws IOException {
      return constrained(jdk.createSocket());
    }

    @Override
    public Socket createSocket(Socket below, String host, int port, boolean autoClose)
        throws IOException {
      return constrained(jdk.createSocket(below, host, port, autoClose));
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
      return constrained(jdk.createSocket(host, port));
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress local, int localPort)
        throws IOException {
      return constrained(jdk.createSocket(host, port, local, localPort));
    }

    @Override
    public Socket createSocket(InetAddress host, int port) throws IOException {
      return constrained(jdk.createSocket(host, port));
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort)
        throws IOException {
      return constrained(jdk.createSocket(host, port, local, localPort));
    }

    /// This socket is a server's.
    @Override
    public Socket createSocket(Socket below, @Nullable InputStream consumed, boolean autoClose)
        throws IOException {
      return jdk.createSocket(below, consumed, autoClose);
    }

    @Override
    public String[] getDefaultCipherSuites() {
      return jdk.getDefaultCipherSuites();
    }

    @Override
    public String[] getSupportedCipherSuites() {
      return jdk.getSupportedCipherSuites();
    }
  }
}
