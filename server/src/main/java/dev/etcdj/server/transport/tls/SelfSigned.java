package dev.etcdj.server.transport.tls;

import dev.etcdj.proto.files.DurableFiles;
import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.PublicKey;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/// Certificate and key that a member makes for itself, kept where etcd keeps them so that a restart
/// shows the same.
public final class SelfSigned {
  public static final String CERTIFICATE = "cert.pem";
  public static final String KEY = "key.pem";

  private SelfSigned() {}

  /// Makes both files in `folder` unless they are there.
  ///
  /// @param hosts names and addresses that the certificate is for
  public static void ensure(Path folder, List<String> hosts, int years, Instant now)
      throws IOException {
    if (hasContent(folder.resolve(CERTIFICATE)) && hasContent(folder.resolve(KEY))) {
      return;
    }
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      KeyPair keys = generator.generateKeyPair();
      String certificate = pem(certificate(keys, hosts, years, now));
      Path absolute = folder.toAbsolutePath();
      Path existing = absolute;
      while (!Files.exists(existing)) {
        existing = Objects.requireNonNull(existing.getParent());
      }
      Files.createDirectories(
          folder,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      // The certificate is the last to appear, so that a crash never leaves it with another key.
      Files.deleteIfExists(folder.resolve(CERTIFICATE));
      write(folder.resolve(KEY), pem(new JcaPKCS8Generator(keys.getPrivate(), null)));
      write(folder.resolve(CERTIFICATE), certificate);
      for (Path made = absolute; !made.equals(existing); ) {
        made = Objects.requireNonNull(made.getParent());
        if (Files.isReadable(made)) {
          DurableFiles.syncDirectory(made);
        }
      }
    } catch (GeneralSecurityException | OperatorCreationException e) {
      throw new IOException("cannot make a certificate: " + e.getMessage(), e);
    }
  }

  /// A power failure may have left a file empty if it was written without a sync.
  private static boolean hasContent(Path file) throws IOException {
    return Files.exists(file) && Files.size(file) > 0;
  }

  private static X509CertificateHolder certificate(
      KeyPair keys, List<String> hosts, int years, Instant now)
      throws IOException, OperatorCreationException, GeneralSecurityException {
    X500Name holder = new X500Name("O=etcd");
    Date end = Date.from(now.atOffset(ZoneOffset.UTC).plusYears(years).toInstant());
    return new JcaX509v3CertificateBuilder(
            holder, serial(keys.getPublic()), Date.from(now), end, holder, keys.getPublic())
        .addExtension(Extension.basicConstraints, true, new BasicConstraints(true))
        .addExtension(
            Extension.keyUsage,
            true,
            new KeyUsage(
                KeyUsage.digitalSignature | KeyUsage.keyEncipherment | KeyUsage.keyCertSign))
        .addExtension(
            Extension.extendedKeyUsage,
            false,
            new ExtendedKeyUsage(
                new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth}))
        .addExtension(
            Extension.subjectAlternativeName,
            false,
            new GeneralNames(
                hosts.stream().distinct().map(SelfSigned::name).toArray(GeneralName[]::new)))
        .build(new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate()));
  }

  /// No two certificates of one maker may have the same.
  private static BigInteger serial(PublicKey key) throws GeneralSecurityException {
    byte[] digest = MessageDigest.getInstance("SHA-256").digest(key.getEncoded());
    return new BigInteger(1, Arrays.copyOf(digest, 15));
  }

  private static GeneralName name(String host) {
    try {
      return new GeneralName(GeneralName.iPAddress, InetAddress.ofLiteral(host).getHostAddress());
    } catch (IllegalArgumentException notAnAddress) {
      return new GeneralName(GeneralName.dNSName, host);
    }
  }

  private static String pem(Object part) throws IOException {
    StringWriter text = new StringWriter();
    try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
      writer.writeObject(part);
    }
    return text.toString();
  }

  /// Nobody else may read it at any time, and a crash leaves no half of it.
  private static void write(Path file, String text) throws IOException {
    Path unfinished =
        Files.createTempFile(
            file.toAbsolutePath().getParent(),
            "new",
            ".pem",
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    Files.write(unfinished, text.getBytes(StandardCharsets.US_ASCII));
    DurableFiles.replace(unfinished, file);
  }
}
