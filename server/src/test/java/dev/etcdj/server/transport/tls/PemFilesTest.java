package dev.etcdj.server.transport.tls;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.x509.Pem;
import dev.etcdj.proto.x509.SingleKeyManager;
import dev.etcdj.testkit.TestAuthority;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The forms in which keys and revocation lists come.
class PemFilesTest {
  /// As `openssl ecparam -genkey` writes it: the name of the curve comes first.
  private static final String OPENSSL_EC =
      """
      -----BEGIN EC PARAMETERS-----
      BggqhkjOPQMBBw==
      -----END EC PARAMETERS-----
      -----BEGIN EC PRIVATE KEY-----
      MHcCAQEEIDtkW2QJOLv1+XqnWI2OuT5rYuwWiPSdfm2RP6/khWHRoAoGCCqGSM49
      AwEHoUQDQgAEvVmYc1ugCi9CwAH7FUC40KUZoDZv1mr2hoGYSFz2UX6tfIAX7OwC
      uupcPndJW2/mdeq0rYcYuxzrrz+ycF7mvA==
      -----END EC PRIVATE KEY-----
      """;

  private @TempDir Path folder;

  private PrivateKey read(String text) throws IOException {
    return Pem.privateKey(Files.writeString(folder.resolve("key.pem"), text));
  }

  private static String oldForm(PrivateKey key) throws IOException {
    StringWriter text = new StringWriter();
    try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
      writer.writeObject(key);
    }
    return text.toString();
  }

  private static String pkcs8(PrivateKey key) {
    return "-----BEGIN PRIVATE KEY-----\n%s\n-----END PRIVATE KEY-----\n"
        .formatted(Base64.getMimeEncoder().encodeToString(key.getEncoded()));
  }

  @Test
  void readsKeysInTheOldFormsAndInTheNew() throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    // A key of the default size can take ten seconds to find.
    generator.initialize(1024);
    PrivateKey rsa = generator.generateKeyPair().getPrivate();
    assertTrue(oldForm(rsa).startsWith("-----BEGIN RSA PRIVATE KEY-----"));
    assertArrayEquals(rsa.getEncoded(), read(oldForm(rsa)).getEncoded());
    assertArrayEquals(rsa.getEncoded(), read(pkcs8(rsa)).getEncoded());

    PrivateKey ec = read(OPENSSL_EC);
    assertEquals("EC", ec.getAlgorithm());
    assertEquals(ec, read(pkcs8(ec)));
  }

  @Test
  void oneFileMayHoldKeyCertificateAndOtherBlocks() throws Exception {
    Path chain = folder.resolve("chain.pem");
    Path key = folder.resolve("key.pem");
    TestAuthority.Issued issued = new TestAuthority("ca").issue("member").write(chain, key);
    String other =
        "Bag Attributes\n-----BEGIN DH PARAMETERS-----\nAAAA\n-----END DH PARAMETERS-----\n";
    for (String text :
        List.of(
            Files.readString(key) + other + Files.readString(chain),
            (other + Files.readString(chain) + Files.readString(key)).replace("\n", "\r\n"))) {
      Path both = Files.writeString(folder.resolve("both.pem"), text);
      assertEquals(List.of(issued.certificate()), SingleKeyManager.read(both, both).chain());
    }
  }

  @Test
  void aFileIsReadAsAnEditorSavedIt() throws Exception {
    String saved = "\ufeff" + OPENSSL_EC.indent(2).replace("\n", "\r\n");
    Path file = Files.writeString(folder.resolve("saved.pem"), saved, StandardCharsets.UTF_16LE);
    assertEquals(read(OPENSSL_EC), Pem.privateKey(file));
    Files.writeString(file, "\ufeff-----BEGIN X509 CRL-----\nAQID\n-----END X509 CRL-----\n");
    assertArrayEquals(new byte[] {1, 2, 3}, Pem.revocationList(file));
  }

  @Test
  void saysWhichFileIsNoGood() {
    Path missing = folder.resolve("missing.pem");
    assertEquals(
        "open " + missing + ": no such file or directory",
        assertThrows(IOException.class, () -> Pem.privateKey(missing)).getMessage());
    assertEquals(
        "no private key in " + folder.resolve("key.pem"),
        assertThrows(IOException.class, () -> read("nothing")).getMessage());
  }

  @Test
  void readsRevocationListsInBothForms() throws Exception {
    TestAuthority authority = new TestAuthority("ca");
    TestAuthority.Issued gone = authority.issue("gone");
    byte[] list = authority.revoke(gone);
    Path der = Files.write(folder.resolve("list.der"), list);
    Path pem =
        Files.writeString(
            folder.resolve("list.pem"),
            "-----BEGIN X509 CRL-----\n%s\n-----END X509 CRL-----\n"
                .formatted(Base64.getMimeEncoder().encodeToString(list)));
    assertEquals(Set.of(gone.certificate().getSerialNumber()), TlsFiles.revoked(der));
    assertEquals(Set.of(gone.certificate().getSerialNumber()), TlsFiles.revoked(pem));
  }
}
