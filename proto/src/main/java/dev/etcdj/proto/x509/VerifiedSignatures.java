package dev.etcdj.proto.x509;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Checks the signatures of certificates, and remembers the valid ones. A Kubernetes API server
/// opens a hundred connections with one certificate. Thread-safe.
final class VerifiedSignatures {
  /// At this size the set is emptied.
  private static final int MAX_ENTRIES = 1_024;

  /// The SHA-256 of each certificate and its issuer. DER has lengths, so no two pairs are alike.
  private final Set<String> valid = ConcurrentHashMap.newKeySet();

  void check(ParsedCertificate certificate, ParsedCertificate issuer)
      throws GeneralSecurityException {
    MessageDigest digest = MessageDigest.getInstance("SHA-256");
    digest.update(certificate.getEncoded());
    String pair = HexFormat.of().formatHex(digest.digest(issuer.getEncoded()));
    if (!valid.contains(pair)) {
      certificate.checkSignature(issuer.supportedKey());
      if (valid.size() >= MAX_ENTRIES) {
        valid.clear();
      }
      valid.add(pair);
    }
  }
}
