package dev.etcdj.testkit;

import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/// Issues certificates for tests.
public final class TestAuthority {
  private final String curve;
  private final X500Name name;
  private final Issued own;
  private final AtomicInteger serial = new AtomicInteger(1);

  /// @param name common name of the authority
  public TestAuthority(String name) throws GeneralSecurityException {
    this(name, "secp256r1");
  }

  /// @param curve of its key and of those it makes
  public TestAuthority(String name, String curve) throws GeneralSecurityException {
    this.curve = curve;
    this.name = new X500Name("CN=" + name);
    KeyPair keys = newKeys();
    Instant now = Instant.now();
    this.own = sign(keys, keys, this.name, now.minusSeconds(60), now.plus(days(3650)), List.of());
  }

  /// A certificate with its key.
  public record Issued(KeyPair keys, X509Certificate certificate) {
    /// Writes both as PEM.
    public Issued write(Path chain, Path key) throws IOException {
      replace(key, pem(new JcaPKCS8Generator(keys.getPrivate(), null)));
      replace(chain, pem(certificate));
      return this;
    }
  }

  /// A certificate for the next year.
  ///
  /// @param addresses alternative names: IP addresses or host names
  public Issued issue(String commonName, String... addresses) throws GeneralSecurityException {
    Instant now = Instant.now();
    return issue(commonName, now.minusSeconds(60), now.plus(days(365)), addresses);
  }

  public Issued issue(String commonName, Instant from, Instant to, String... addresses)
      throws GeneralSecurityException {
    return sign(
        newKeys(), own.keys, new X500Name("CN=" + commonName), from, to, List.of(addresses));
  }

  private Issued sign(
      KeyPair keys, KeyPair by, X500Name holder, Instant from, Instant to, List<String> addresses)
      throws GeneralSecurityException {
    try {
      var builder =
          new JcaX509v3CertificateBuilder(
              name,
              BigInteger.valueOf(serial == null ? 1 : serial.incrementAndGet()),
              Date.from(from),
              Date.from(to),
              holder,
              keys.getPublic());
      if (keys == by) {
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
      }
      if (!addresses.isEmpty()) {
        builder.addExtension(
            Extension.subjectAlternativeName,
            false,
            new GeneralNames(
                addresses.stream()
                    .map(
                        address ->
                            new GeneralName(
                                IPAddress.isValid(address)
                                    ? GeneralName.iPAddress
                                    : GeneralName.dNSName,
                                address))
                    .toArray(GeneralName[]::new)));
      }
      return new Issued(
          keys, new JcaX509CertificateConverter().getCertificate(builder.build(signer(by))));
    } catch (IOException | OperatorCreationException e) {
      throw new GeneralSecurityException(e);
    }
  }

  /// Writes the authority's own certificate, and those of `others`, as a bundle.
  public void write(Path bundle, TestAuthority... others) throws IOException {
    StringBuilder text = new StringBuilder(pem(own.certificate));
    for (TestAuthority other : others) {
      text.append(pem(other.own.certificate));
    }
    replace(bundle, text.toString());
  }

  /// A list that revokes these, in DER.
  public byte[] revoke(Issued... revoked) throws IOException, OperatorCreationException {
    X509v2CRLBuilder list = new X509v2CRLBuilder(name, new Date());
    for (Issued each : revoked) {
      list.addCRLEntry(each.certificate.getSerialNumber(), new Date(), 0);
    }
    return list.build(signer(own.keys)).getEncoded();
  }

  private static ContentSigner signer(KeyPair keys) throws OperatorCreationException {
    return new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate());
  }

  private KeyPair newKeys() throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec(curve));
    return generator.generateKeyPair();
  }

  private static Duration days(int count) {
    return Duration.ofDays(count);
  }

  private static String pem(Object part) throws IOException {
    StringWriter text = new StringWriter();
    try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
      writer.writeObject(part);
    }
    return text.toString();
  }

  private static void replace(Path file, String text) throws IOException {
    Path unfinished = file.resolveSibling(file.getFileName() + ".new");
    Files.writeString(unfinished, text);
    Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE);
  }
}
