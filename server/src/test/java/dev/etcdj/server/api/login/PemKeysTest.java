package dev.etcdj.server.api.login;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.etcdj.proto.x509.Pem;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.security.PrivateKey;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Guarantee: keys are read in every form that OpenSSL writes them, and a private key gives the
/// public one that OpenSSL says belongs to it. The files were written by OpenSSL.
public class PemKeysTest {
  /// A key file of the tests.
  public static byte[] file(String name) throws Exception {
    try (InputStream in = PemKeysTest.class.getResourceAsStream(name + ".pem")) {
      return in.readAllBytes();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "rsa-pkcs1, rsa-public",
    "rsa-pkcs8, rsa-public",
    "rsa-pkcs1, rsa-public-pkcs1",
    "rsa-pkcs1, rsa-certificate",
    "ec256-sec1, ec256-public",
    "ec256-pkcs8, ec256-public",
    "ed25519-pkcs8, ed25519-public"
  })
  void aPrivateKeyGivesItsPublicKey(String privateFile, String publicFile) throws Exception {
    assertEquals(
        PemKeys.publicKey(file(publicFile)), PemKeys.publicOf(privateKey(file(privateFile))));
  }

  @ParameterizedTest
  @CsvSource({"UTF-8", "UTF-16LE"})
  void aKeyIsReadAsAnEditorSavedIt(String charset) throws Exception {
    byte[] key = file("ec256-sec1");
    String saved = "\ufeff" + new String(key, StandardCharsets.US_ASCII).indent(2);
    assertEquals(privateKey(key), privateKey(saved.replace("\n", " \r\n").getBytes(charset)));
  }

  @Test
  void whatIsNoKeyIsRefused() throws Exception {
    byte[] key = file("rsa-pkcs1");
    assertThrows(IllegalArgumentException.class, () -> PemKeys.publicKey(key));
    assertThrows(IOException.class, () -> privateKey(new byte[100]));
    String text = new String(key, StandardCharsets.US_ASCII);
    int half = text.length() / 2;
    byte[] cut =
        (text.substring(0, half) + "\n" + text.substring(text.indexOf("-----END")))
            .getBytes(StandardCharsets.US_ASCII);
    assertThrows(IOException.class, () -> privateKey(cut));
  }

  private static PrivateKey privateKey(byte[] pem) throws IOException {
    return Pem.privateKey(pem, "key.pem");
  }
}
