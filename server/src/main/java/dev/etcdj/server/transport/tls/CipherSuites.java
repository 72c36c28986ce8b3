package dev.etcdj.server.transport.tls;

import java.io.IOException;
import java.util.List;
import org.slf4j.LoggerFactory;

/// Cipher suites by the names that etcd's flag takes.
final class CipherSuites {
  // TLS 1.3 has three, which nobody chooses from: the flag is for TLS 1.2 alone.
  static final List<String> TLS_13 =
      List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

  /// What Go offers by default for TLS 1.2: forward secrecy, and no mode that is known to be weak.
  private static final List<String> SAFE =
      List.of(
          "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA",
          "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
          "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA",
          "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA");

  /// Go knows these and calls them insecure. The JDK has disabled them and BoringSSL has removed
  /// most, so they may be named but are not offered.
  private static final List<String> NOT_OFFERED =
      List.of(
          "TLS_RSA_WITH_RC4_128_SHA",
          "TLS_RSA_WITH_3DES_EDE_CBC_SHA",
          "TLS_RSA_WITH_AES_128_CBC_SHA",
          "TLS_RSA_WITH_AES_256_CBC_SHA",
          "TLS_RSA_WITH_AES_128_CBC_SHA256",
          "TLS_RSA_WITH_AES_128_GCM_SHA256",
          "TLS_RSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_ECDSA_WITH_RC4_128_SHA",
          "TLS_ECDHE_RSA_WITH_RC4_128_SHA",
          "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA");

  /// Offered only when they are named.
  private static final List<String> ON_REQUEST =
      List.of("TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256", "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256");

  private CipherSuites() {}

  /// Refuses a name that Go does not know, and warns of those that have no effect.
  static void check(List<String> chosen) throws IOException {
    for (String name : chosen) {
      if (!isOffered(fullName(name)) && !TLS_13.contains(name) && !NOT_OFFERED.contains(name)) {
        throw new IOException("unexpected TLS cipher suite \"" + name + "\"");
      }
    }
    List<String> ignored = chosen.stream().filter(NOT_OFFERED::contains).toList();
    if (!ignored.isEmpty()) {
      LoggerFactory.getLogger(CipherSuites.class)
          .atWarn()
          .addKeyValue("cipher-suites", ignored)
          .log("ignoring insecure cipher suites");
    }
  }

  /// What is offered in TLS 1.2, best first; may be empty.
  ///
  /// @param chosen empty for the safe ones
  static List<String> forTls12(List<String> chosen) {
    return chosen.isEmpty()
        ? SAFE
        : chosen.stream().map(CipherSuites::fullName).filter(CipherSuites::isOffered).toList();
  }

  private static boolean isOffered(String name) {
    return SAFE.contains(name) || ON_REQUEST.contains(name);
  }

  /// Go once left the hash away in these two names, and still takes them so.
  private static String fullName(String name) {
    return name.endsWith("_CHACHA20_POLY1305") ? name + "_SHA256" : name;
  }
}
