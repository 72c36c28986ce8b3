package dev.etcdj.proto.x509;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/// The CAs that are trusted when no CA file is given: those that Go finds on Linux, and the JDK's.
/// `SSL_CERT_FILE` replaces the system's bundle and `SSL_CERT_DIR` its directories. When both are
/// set, the JDK's are left out too. Files and certificates that cannot be read are skipped.
final class SystemRoots {
  private static final List<String> BUNDLES =
      List.of(
          "/etc/ssl/certs/ca-certificates.crt",
          "/etc/pki/tls/certs/ca-bundle.crt",
          "/etc/ssl/ca-bundle.pem",
          "/etc/pki/tls/cacert.pem",
          "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
          "/etc/ssl/cert.pem");
  private static final String DIRECTORIES = "/etc/ssl/certs:/etc/pki/tls/certs";

  // Guarded by the class.
  private static @Nullable List<ParsedCertificate> loaded;

  private SystemRoots() {}

  /// Reads them once in a process.
  static synchronized List<ParsedCertificate> get() {
    List<ParsedCertificate> roots = loaded;
    if (roots == null) {
      roots = read(System.getenv());
      loaded = roots;
    }
    return roots;
  }

  static List<ParsedCertificate> read(Map<String, String> environment) {
    String bundle = environment.getOrDefault("SSL_CERT_FILE", "");
    String directories = environment.getOrDefault("SSL_CERT_DIR", "");
    if (bundle.isEmpty()
        && directories.isEmpty()
        && System.getProperty("javax.net.ssl.trustStore") != null) {
      // The program has chosen its CAs, and the system's must not be added to them.
      return parse(ofTheJdk());
    }
    // The directories usually hold the bundle and each of its certificates twice.
    Set<Path> files = new LinkedHashSet<>();
    for (String name : bundle.isEmpty() ? BUNDLES : List.of(bundle)) {
      if (add(files, Path.of(name))) {
        break;
      }
    }
    for (String name : (directories.isEmpty() ? DIRECTORIES : directories).split(":", -1)) {
      if (!name.isEmpty()) {
        entries(Path.of(name)).forEach(file -> add(files, file));
      }
    }
    List<byte[]> encodings = new ArrayList<>();
    files.forEach(file -> encodings.addAll(certificatesIn(file)));
    if (bundle.isEmpty() || directories.isEmpty()) {
      encodings.addAll(ofTheJdk());
    }
    return parse(encodings);
  }

  private static List<ParsedCertificate> parse(List<byte[]> encodings) {
    Set<ParsedCertificate> roots = new LinkedHashSet<>();
    for (byte[] der : encodings) {
      try {
        roots.add(new ParsedCertificate(der));
      } catch (CertificateParsingException skipped) {
        continue;
      }
    }
    return List.copyOf(roots);
  }

  private static boolean add(Set<Path> files, Path file) {
    try {
      if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
        return false;
      }
      files.add(file.toRealPath());
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static List<Path> entries(Path directory) {
    try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory)) {
      List<Path> entries = new ArrayList<>();
      stream.forEach(entries::add);
      return entries;
    } catch (IOException | DirectoryIteratorException e) {
      return List.of();
    }
  }

  private static List<byte[]> certificatesIn(Path file) {
    try {
      return Pem.blocks(Files.readAllBytes(file), "CERTIFICATE");
    } catch (IOException e) {
      return List.of();
    }
  }

  /// From `cacerts`, or from the store that `javax.net.ssl.trustStore` names.
  private static List<byte[]> ofTheJdk() {
    try {
      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init((KeyStore) null);
      List<byte[]> encodings = new ArrayList<>();
      for (TrustManager manager : factory.getTrustManagers()) {
        if (manager instanceof X509TrustManager x509) {
          for (X509Certificate root : x509.getAcceptedIssuers()) {
            encodings.add(root.getEncoded());
          }
        }
      }
      return encodings;
    } catch (GeneralSecurityException e) {
      return List.of();
    }
  }
}
