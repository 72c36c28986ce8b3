package dev.etcdj.proto.x509;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.Base64;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: the three forms of a private key are the same key. Source: the JDK's own RSA key, and
/// an EC key that openssl has written in both forms for this test alone.
class PemPrivateKeyTest {
  private static final String SEC1 =
      "MHcCAQEEIA4l1v2y5XYDRwnE3U07oLgISc2OeJfklSBxt2agcVwzoAoGCCqGSM49AwEHoU"
          + "QDQgAEnep8jquykbVOHfJqxFyjiXCvDMmLZJ7Bb0d9XL9v4Fp9eN4KCBznyKBRH+2k6Iii"
          + "lTD4s7d21GaJ9ftH+EeM6Q==";
  private static final String PKCS8 =
      "MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgDiXW/bLldgNHCcTdTTuguA"
          + "hJzY54l+SVIHG3ZqBxXDOhRANCAASd6nyOq7KRtU4d8mrEXKOJcK8MyYtknsFvR31cv2/g"
          + "Wn143goIHOfIoFEf7aToiKKVMPizt3bUZon1+0f4R4zp";

  @TempDir Path folder;

  private byte[] read(String kind, byte[] der) throws IOException {
    String pem =
        "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n"
            + "-----BEGIN %sPRIVATE KEY-----\n%s\n-----END %sPRIVATE KEY-----\n"
                .formatted(kind, Base64.getMimeEncoder().encodeToString(der), kind);
    Path file = Files.writeString(folder.resolve("key"), pem);
    return Pem.privateKey(file).getEncoded();
  }

  @Test
  void rsaKeys() throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(2048);
    byte[] pkcs8 = generator.generateKeyPair().getPrivate().getEncoded();
    byte[] pkcs1 = Arrays.copyOfRange(pkcs8, 26, pkcs8.length); // behind version and algorithm
    assertArrayEquals(pkcs8, read("RSA ", pkcs1));
    assertArrayEquals(pkcs8, read("", pkcs8));
  }

  @Test
  void ecKeys() throws Exception {
    assertEquals(
        secret(Base64.getDecoder().decode(PKCS8)),
        secret(read("EC ", Base64.getDecoder().decode(SEC1))));
  }

  private static BigInteger secret(byte[] pkcs8) throws GeneralSecurityException {
    return ((ECPrivateKey)
            KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(pkcs8)))
        .getS();
  }

  @Test
  void whatIsNoKeyIsRefused() {
    assertThrows(IOException.class, () -> read("ENCRYPTED ", new byte[3]));
    assertThrows(IOException.class, () -> read("EC ", new byte[] {0x30, 0x01}));
  }
}
