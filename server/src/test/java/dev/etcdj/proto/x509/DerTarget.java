package dev.etcdj.proto.x509;

import com.google.common.primitives.Bytes;
import dev.etcdj.server.fuzz.FuzzTarget;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CertPolicyId;
import org.bouncycastle.asn1.x509.CertificatePolicies;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.PolicyInformation;
import org.bouncycastle.asn1.x509.PolicyMappings;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/// An input is a certificate, or after the byte `k` a private key. The certificate also stands for
/// its own issuer, so its constraints are checked whatever its signature is.
public final class DerTarget implements FuzzTarget {
  private static final InstantSource CLOCK = InstantSource.fixed(Instant.EPOCH);

  private final Path file = FuzzTarget.temporaryFile();

  public DerTarget() throws IOException {}

  @Override
  public List<byte[]> seeds() throws Exception {
    SecureRandom random = SecureRandom.getInstance("SHA1PRNG");
    random.setSeed(1);
    List<byte[]> seeds = new ArrayList<>();
    for (String kind :
        List.of("RSA 1024 SHA256withRSAandMGF1", "EC 256 SHA256withECDSA", "Ed25519 255 Ed25519")) {
      String[] words = kind.split(" ");
      KeyPairGenerator generator = KeyPairGenerator.getInstance(words[0]);
      generator.initialize(Integer.parseInt(words[1]), random);
      KeyPair keys = generator.generateKeyPair();
      var signer =
          new JcaContentSignerBuilder(words[2])
              .setProvider(new BouncyCastleProvider())
              .setSecureRandom(random);
      seeds.add(certificate(keys).build(signer.build(keys.getPrivate())).getEncoded());
      var key = PrivateKeyInfo.getInstance(keys.getPrivate().getEncoded());
      for (byte[] form : List.of(key.getEncoded(), key.getPrivateKey().getOctets())) {
        seeds.add(Bytes.concat(new byte[] {'k'}, form));
      }
    }
    return seeds;
  }

  private static JcaX509v3CertificateBuilder certificate(KeyPair keys) throws IOException {
    X500Name name = new X500Name("C=DE,CN=user");
    GeneralName[] names = {
      new GeneralName(GeneralName.dNSName, "a.example"),
      new GeneralName(GeneralName.rfc822Name, "u@a.example"),
      new GeneralName(GeneralName.uniformResourceIdentifier, "s://u@a.example:1/"),
      new GeneralName(GeneralName.iPAddress, "10.0.0.1")
    };
    GeneralSubtree[] subtrees = {
      new GeneralSubtree(names[0]),
      new GeneralSubtree(names[1]),
      new GeneralSubtree(new GeneralName(GeneralName.uniformResourceIdentifier, ".example")),
      new GeneralSubtree(new GeneralName(GeneralName.iPAddress, "10.0.0.0/8"))
    };
    var policy = new ASN1ObjectIdentifier("1.2.3");
    var policyId = CertPolicyId.getInstance(policy);
    var builder =
        new JcaX509v3CertificateBuilder(
            name, BigInteger.ONE, new Date(0), new Date(1L << 42), name, keys.getPublic());
    builder
        .addExtension(Extension.basicConstraints, true, new BasicConstraints(1))
        .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign))
        .addExtension(
            Extension.extendedKeyUsage, false, new ExtendedKeyUsage(KeyPurposeId.id_kp_serverAuth))
        .addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names))
        .addExtension(
            Extension.nameConstraints,
            true,
            new org.bouncycastle.asn1.x509.NameConstraints(subtrees, null))
        .addExtension(
            Extension.certificatePolicies,
            false,
            new CertificatePolicies(new PolicyInformation(policy)))
        .addExtension(Extension.policyMappings, false, new PolicyMappings(policyId, policyId))
        .addExtension(
            Extension.policyConstraints,
            false,
            new org.bouncycastle.asn1.x509.PolicyConstraints(BigInteger.ZERO, BigInteger.ONE));
    return builder;
  }

  @Override
  public void parse(byte[] input) throws IOException {
    if (input.length > 0 && input[0] == 'k') {
      parseKey(Arrays.copyOfRange(input, 1, input.length));
      return;
    }
    try {
      ParsedCertificate certificate = new ParsedCertificate(input);
      // The JDK's TLS asks for these.
      certificate.getSubjectX500Principal();
      certificate.getIssuerX500Principal();
      certificate.getSigAlgParams();
      PolicyConstraints.areMet(List.of(certificate, certificate, certificate));
      if (certificate.extensions.nameConstraints != null) {
        certificate.extensions.nameConstraints.check(certificate.extensions);
      }
      ChainVerifier.trusting(List.of(certificate), CLOCK)
          .verifyServer(List.of(certificate), "a.example");
      certificate.checkSignature(certificate.supportedKey());
    } catch (GeneralSecurityException refused) {
      // All of these throw it.
    }
  }

  private void parseKey(byte[] key) throws IOException {
    String text = Base64.getEncoder().encodeToString(key);
    Files.writeString(file, "-----BEGIN PRIVATE KEY-----\n" + text + "\n-----END PRIVATE KEY-----");
    try {
      Pem.privateKey(file);
    } catch (IOException malformed) {
      // This is the reader's error.
    }
  }
}
