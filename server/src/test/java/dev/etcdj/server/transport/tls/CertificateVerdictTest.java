package dev.etcdj.server.transport.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.x509.ChainVerifier;
import dev.etcdj.proto.x509.ParsedCertificate;
import dev.etcdj.proto.x509.Pem;
import dev.etcdj.proto.x509.VerificationException;
import dev.etcdj.server.config.TlsConfig;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: a member gives a certificate etcd's verdict, reason and user. Method: the chains of
/// `tls/verdicts.txt` go to the trust manager, without a handshake. Source: etcd 3.7.1, see
/// [CertificateOracleTest].
class CertificateVerdictTest {
  private @TempDir Path folder;

  /// The verdict for each description.
  static Map<String, String> recorded() throws IOException {
    Map<String, String> verdicts = new LinkedHashMap<>();
    try (InputStream in = CertificateVerdictTest.class.getResourceAsStream("/tls/verdicts.txt")) {
      new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.startsWith("#"))
          .map(line -> line.split(" \\| "))
          .forEach(parts -> verdicts.put(parts[0], parts[1]));
    }
    return verdicts;
  }

  private static ChainVerifier verifier(ChainGenerator chains) throws IOException {
    return ChainVerifier.trusting(Pem.certificates(chains.writeTrusted()), InstantSource.system());
  }

  @Test
  void clientsGetEtcdsVerdictAndUser() throws Exception {
    ChainGenerator chains = new ChainGenerator(folder);
    List<String> wrong = new ArrayList<>();
    for (var expected : recorded().entrySet()) {
      String seen = verdict(chains, chains.write(expected.getKey()));
      String reason = expected.getValue().replace("refused: ", "");
      boolean refused = !reason.equals(expected.getValue());
      if (refused
          ? !seen.startsWith("refused: ") || !seen.contains(reason)
          : !seen.equals(reason)) {
        wrong.add(expected + ", but: " + seen);
      }
    }
    assertEquals(List.of(), wrong);
  }

  private static String verdict(ChainGenerator chains, Path file) throws Exception {
    MemberTrustManager rules =
        new MemberTrustManager(
            verifier(chains), TlsFiles.revoked(chains.writeRevoked()), TlsConfig.NONE);
    try {
      List<ParsedCertificate> shown = Pem.certificates(file);
      rules.checkClientTrusted(shown.toArray(X509Certificate[]::new), "UNKNOWN");
      String user = shown.getFirst().commonName();
      return user.isEmpty() ? "no user" : "user " + user;
    } catch (IOException | CertificateException e) {
      return "refused: " + e.getMessage();
    }
  }

  @Test
  void aKnownSignatureExcusesNoForgeryAndNoExpiry() throws Exception {
    ChainGenerator chains = new ChainGenerator(folder);
    List<ParsedCertificate> shown = Pem.certificates(chains.write("leaf:san-ip"));
    Instant[] now = {Instant.now()};
    ChainVerifier verifier =
        ChainVerifier.trusting(Pem.certificates(chains.writeTrusted()), () -> now[0]);
    verifier.verifyClient(shown);
    verifier.verifyClient(shown);

    byte[] changed = shown.getFirst().getEncoded();
    changed[changed.length - 1] ^= 1;
    List<ParsedCertificate> forged = new ArrayList<>(shown);
    forged.set(0, new ParsedCertificate(changed));
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThrows(VerificationException.class, () -> verifier.verifyClient(forged));
    }

    now[0] = shown.getFirst().getNotAfter().toInstant().plusSeconds(1);
    assertThrows(VerificationException.class, () -> verifier.verifyClient(shown));
  }

  private String server(String description, String host) throws Exception {
    ChainGenerator chains = new ChainGenerator(folder);
    List<ParsedCertificate> shown = Pem.certificates(chains.write(description));
    try {
      verifier(chains).verifyServer(shown, host);
      return "accepted";
    } catch (VerificationException e) {
      return e.getMessage();
    }
  }

  @Test
  void aServerMustBeForTheHostThatWasDialled() throws Exception {
    assertEquals("accepted", server("leaf:san-upper", "a_1.in.TEST."));
    assertEquals("accepted", server("leaf:san-wildcard", "a_1.in.test"));
    assertEquals("accepted", server("leaf:san-ip6", "[2001:db8:0::1]"));
    assertEquals(
        "x509: certificate is valid for *.test, not a.in.test",
        server("leaf:san-wide-wildcard", "a.in.test"));
    assertEquals(
        "x509: certificate is valid for a*.in.test, not ab.in.test",
        server("leaf:san-partial-wildcard", "ab.in.test"));
    assertEquals(
        "x509: certificate is valid for 192.0.2.1, not 192.0.2.2",
        server("leaf:san-ip", "192.0.2.2"));
    assertEquals(
        "x509: certificate relies on legacy Common Name field, use SANs instead",
        server("leaf:no-san", "app"));
    assertEquals(
        "x509: certificate specifies an incompatible key usage",
        server("ca:client-auth", ChainGenerator.HOST));
  }

  /// The parser reads bytes from strangers: damage must end in a refusal and in nothing else.
  @Test
  void aDamagedCertificateIsRefused() throws Exception {
    ChainGenerator chains = new ChainGenerator(folder);
    List<ParsedCertificate> shown =
        Pem.certificates(chains.write("leaf:permit-net leaf:policy1 leaf:san-uri leaf:encipher"));
    ChainVerifier verifier = verifier(chains);
    verifier.verifyClient(shown);
    byte[] intact = shown.getFirst().getEncoded();
    assertTrue(intact.length > 300);
    Random random = new Random(1);
    for (int i = 0; i < shown.getFirst().getTBSCertificate().length; i++) {
      byte[] damaged = intact.clone();
      damaged[i] ^= (byte) (1 << random.nextInt(8));
      assertThrows(
          CertificateException.class,
          () -> verifier.verifyClient(List.of(new ParsedCertificate(damaged), shown.get(1))));
    }
  }
}
