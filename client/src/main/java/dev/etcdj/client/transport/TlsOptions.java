package dev.etcdj.client.transport;

import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import io.grpc.util.CertificateUtils;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/// How to talk TLS. Every file is PEM.
///
/// ```java
/// config.withTls(new TlsOptions(new File("ca.pem"), null, null, false));
/// ```
///
/// @param caFile authorities to trust; null: those of the JDK
/// @param certFile the client's certificate chain; null: none is shown
/// @param keyFile its key as PKCS#8, PKCS#1 or SEC 1, not encrypted; needed with `certFile`
/// @param skipVerify takes any server certificate: for tests only
public record TlsOptions(
    @Nullable File caFile, @Nullable File certFile, @Nullable File keyFile, boolean skipVerify) {
  /// The JDK's authorities and no client certificate.
  public static final TlsOptions SYSTEM = new TlsOptions(null, null, null, false);

  /// @throws IOException when a file cannot be read
  ChannelCredentials credentials() throws IOException {
    TlsChannelCredentials.Builder builder = TlsChannelCredentials.newBuilder();
    if (skipVerify) {
      builder.trustManager(new TrustManager[] {new TrustAll()});
    } else if (caFile != null) {
      builder.trustManager(caFile);
    }
    if (certFile != null && keyFile != null) {
      try (InputStream certificates = new FileInputStream(certFile)) {
        builder.keyManager(certificates, PemPrivateKey.pkcs8(keyFile));
      }
    }
    return builder.build();
  }

  /// Sockets for the JDK's own transport.
  ///
  /// @throws IOException when a file cannot be read
  public SSLSocketFactory sockets() throws IOException {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keys(), trusted(), null);
      return context.getSocketFactory();
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot use the TLS files: " + e.getMessage(), e);
    }
  }

  private KeyManager @Nullable [] keys() throws IOException, GeneralSecurityException {
    if (certFile == null || keyFile == null) {
      return null;
    }
    char[] password = {};
    KeyStore store = emptyStore();
    try (InputStream certificates = new FileInputStream(certFile);
        InputStream key = PemPrivateKey.pkcs8(keyFile)) {
      store.setKeyEntry(
          "client",
          CertificateUtils.getPrivateKey(key),
          password,
          CertificateUtils.getX509Certificates(certificates));
    }
    KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(store, password);
    return keys.getKeyManagers();
  }

  /// @return null: whom the JDK trusts
  private TrustManager @Nullable [] trusted() throws IOException, GeneralSecurityException {
    if (skipVerify) {
      return new TrustManager[] {new TrustAll()};
    }
    if (caFile == null) {
      return null;
    }
    KeyStore store = emptyStore();
    try (InputStream authorities = new FileInputStream(caFile)) {
      for (X509Certificate authority : CertificateUtils.getX509Certificates(authorities)) {
        store.setCertificateEntry(Integer.toString(store.size()), authority);
      }
    }
    TrustManagerFactory trusted =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trusted.init(store);
    return trusted.getTrustManagers();
  }

  /// One in memory, and of the old kind: the new one hashes a password 20,000 times for each key.
  private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    return store;
  }

  /// What `skipVerify` asks for.
  private static final class TrustAll implements X509TrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) {}

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
