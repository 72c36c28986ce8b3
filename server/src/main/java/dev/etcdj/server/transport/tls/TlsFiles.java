package dev.etcdj.server.transport.tls;

import dev.etcdj.proto.x509.ParsedCertificate;
import dev.etcdj.proto.x509.Pem;
import dev.etcdj.proto.x509.SingleKeyManager;
import dev.etcdj.server.config.TlsConfig;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// What the files of a [TlsConfig] hold, read at one time and found to fit together.
///
/// @param server shown to those who connect; null when there is none
/// @param client shown to those this member connects to
/// @param authorities whose certificates are accepted; empty: those the system trusts
record TlsFiles(
    @Nullable SingleKeyManager server,
    @Nullable SingleKeyManager client,
    List<ParsedCertificate> authorities,
    Set<BigInteger> revoked) {

  /// @throws IOException when a file cannot be read, or a key is not that of its certificate
  static TlsFiles read(TlsConfig config) throws IOException {
    SingleKeyManager server = credential(config.certificate(), config.key());
    SingleKeyManager client = credential(config.clientCertificate(), config.clientKey());
    return new TlsFiles(
        server,
        client != null ? client : server,
        config.trustedCa() == null ? List.of() : Pem.certificates(config.trustedCa()),
        config.revoked() == null ? Set.of() : revoked(config.revoked()));
  }

  /// Changes when one of the files does. Links are followed: Kubernetes exchanges files by them.
  static String stamp(TlsConfig config) {
    StringBuilder stamp = new StringBuilder();
    Stream.of(
            config.certificate(),
            config.key(),
            config.clientCertificate(),
            config.clientKey(),
            config.trustedCa(),
            config.revoked())
        .forEach(file -> stamp.append(file == null ? "" : stamp(file)).append(';'));
    return stamp.toString();
  }

  private static String stamp(Path file) {
    try {
      BasicFileAttributes now = Files.readAttributes(file, BasicFileAttributes.class);
      return now.fileKey() + " " + now.size() + " " + now.lastModifiedTime();
    } catch (IOException e) {
      return "unreadable";
    }
  }

  private static @Nullable SingleKeyManager credential(@Nullable Path chain, @Nullable Path keyFile)
      throws IOException {
    if (chain == null && keyFile == null) {
      return null;
    }
    if (chain == null || keyFile == null) {
      throw new IOException(
          "KeyFile and CertFile must both be present[key: %s, cert: %s]"
              .formatted(keyFile == null ? "" : keyFile, chain == null ? "" : chain));
    }
    return SingleKeyManager.read(chain, keyFile);
  }

  /// Serial numbers in a revocation list, PEM or DER. Neither its age nor its signature is looked
  /// at, as in etcd: an old list is better than none.
  static Set<BigInteger> revoked(Path file) throws IOException {
    try {
      X509CRL list =
          (X509CRL)
              CertificateFactory.getInstance("X.509")
                  .generateCRL(new ByteArrayInputStream(Pem.revocationList(file)));
      var entries = list.getRevokedCertificates();
      return entries == null
          ? Set.of()
          : entries.stream()
              .map(entry -> entry.getSerialNumber().abs())
              .collect(Collectors.toUnmodifiableSet());
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot read a revocation list from " + file, e);
    }
  }
}
