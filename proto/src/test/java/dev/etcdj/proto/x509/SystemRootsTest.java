package dev.etcdj.proto.x509;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: `SSL_CERT_FILE` and `SSL_CERT_DIR` name the system's CAs. Source: Go's
/// `root_unix.go`.
class SystemRootsTest {
  private static final String CA =
      """
      -----BEGIN CERTIFICATE-----
      MIIBdDCCARmgAwIBAgIUSq2KDwxvBNbvnlNrbkfqgNT0tQAwCgYIKoZIzj0EAwIw
      DjEMMAoGA1UEAwwDb3duMCAXDTI2MTIyNjE1NDUxNloYDzIxMjYxMjAyMTU0NTE2
      WjAOMQwwCgYDVQQDDANvd24wWTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAASHJ/JR
      SW+awaeDoRey3apFJTjIQf7dkNbKvMmKZKm2sCdm8IL/jCSnCsGubAZ3Ou+PUsns
      LFdAP2yBEvpepNomo1MwUTAdBgNVHQ4EFgQU+f3uYdYnf1WszM/2Pc1FHixkEOIw
      HwYDVR0jBBgwFoAU+f3uYdYnf1WszM/2Pc1FHixkEOIwDwYDVR0TAQH/BAUwAwEB
      /zAKBggqhkjOPQQDAgNJADBGAiEAsXYABnnr2btt9+uqAXweXqMQfEsk6pcSGSvC
      2QoPOH0CIQCMOq7RvYSz8dbZcu24ltC6WbehXGI0SXuwDfeqh3abFw==
      -----END CERTIFICATE-----
      """;
  private static final String BROKEN =
      "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";

  @TempDir Path folder;

  private static List<String> names(Map<String, String> environment) {
    return SystemRoots.read(environment).stream().map(ParsedCertificate::commonName).toList();
  }

  @Test
  void aTrustStoreThatTheProgramHasChosenIsTheOnlySource() throws Exception {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    byte[] pem = CA.getBytes(StandardCharsets.US_ASCII);
    store.setCertificateEntry(
        "ca",
        CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(pem)));
    Path file = folder.resolve("trusted.jks");
    try (OutputStream out = Files.newOutputStream(file)) {
      store.store(out, "secret".toCharArray());
    }
    System.setProperty("javax.net.ssl.trustStore", file.toString());
    try {
      assertEquals(List.of("own"), names(Map.of()));
    } finally {
      System.clearProperty("javax.net.ssl.trustStore");
    }
  }

  @Test
  void theVariablesNameAFileAndDirectories() throws Exception {
    String file = Files.writeString(folder.resolve("ca.pem"), BROKEN + CA).toString();
    String missing = folder.resolve("missing").toString();
    assertEquals(List.of("own"), names(Map.of("SSL_CERT_FILE", file, "SSL_CERT_DIR", missing)));
    assertEquals(
        List.of("own"),
        names(Map.of("SSL_CERT_FILE", missing, "SSL_CERT_DIR", missing + ":" + folder)));
    assertTrue(names(Map.of("SSL_CERT_FILE", file)).contains("own"));
  }
}
