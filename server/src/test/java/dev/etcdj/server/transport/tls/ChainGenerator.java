package dev.etcdj.server.transport.tls;

import dev.etcdj.server.transport.tls.CertificateTraits.Draft;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.spec.ECGenParameterSpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Date;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.X509v1CertificateBuilder;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/// Makes certificate chains from descriptions such as `root:expired leaf:rsa2048`.
///
/// A plain chain is `root`, `ca` and `leaf`, on P-256. The root is trusted and the others are
/// shown. The leaf is `CN=app` for [#HOST]. A description that mentions `sub` has a second
/// intermediate below `ca`. The words after the colons are those of [CertificateTraits].
final class ChainGenerator {
  static final String HOST = "a_1.in.test";

  private final Map<String, KeyPair> keys = new HashMap<>();
  private final StringBuilder trusted = new StringBuilder();
  private final List<BigInteger> revoked = new ArrayList<>();
  private final Path folder;
  private int chains;
  private int serial;

  ChainGenerator(Path folder) {
    this.folder = folder;
  }

  /// Writes a file with the certificates that are shown, and the leaf's key.
  Path write(String description) throws Exception {
    chains++;
    Map<String, Draft> drafts = new LinkedHashMap<>();
    for (String position : List.of("root", "ca", "sub")) {
      if (!position.equals("sub") || description.contains("sub:")) {
        Draft ca = new Draft("CN=" + position + chains);
        ca.put(Extension.basicConstraints, true, new BasicConstraints(true));
        ca.trusted = position.equals("root");
        ca.shown = !ca.trusted;
        drafts.put(position, ca);
      }
    }
    Draft leaf = new Draft("CN=app");
    leaf.put(
        Extension.subjectAlternativeName, false, new GeneralNames(CertificateTraits.dns(HOST)));
    drafts.put("leaf", leaf);
    for (String word : description.split(" +")) {
      String[] parts = word.split(":");
      CertificateTraits.ALL.get(parts[1]).accept(drafts.get(parts[0]));
    }
    leaf.shown = true;

    StringBuilder file = new StringBuilder();
    X500Name issuer = drafts.get("root").subject;
    PrivateKey key = keys(drafts.get("root").key, "root").getPrivate();
    for (var entry : drafts.entrySet()) {
      Draft draft = entry.getValue();
      KeyPair own = keys(draft.key, entry.getKey());
      String text = pem("CERTIFICATE", sign(draft, own, issuer, key));
      if (draft.shown) {
        file.insert(0, text);
      }
      if (draft.trusted) {
        trusted.append(text);
      }
      issuer = draft.subject;
      key = own.getPrivate();
    }
    file.append(pem("PRIVATE KEY", key.getEncoded()));
    return Files.writeString(folder.resolve(chains + ".pem"), file);
  }

  /// Writes the trusted certificates of all chains so far.
  Path writeTrusted() throws IOException {
    return Files.writeString(folder.resolve("trusted.pem"), trusted);
  }

  /// Writes a revocation list for all chains so far.
  Path writeRevoked() throws Exception {
    X509v2CRLBuilder list = new X509v2CRLBuilder(new X500Name("CN=list"), new Date());
    revoked.forEach(each -> list.addCRLEntry(each, new Date(), 0));
    ContentSigner signer = signer(new Draft("CN=list"), keys("p256", "root").getPrivate());
    return Files.write(folder.resolve("revoked.der"), list.build(signer).getEncoded());
  }

  private byte[] sign(Draft draft, KeyPair own, X500Name issuer, PrivateKey issuerKey)
      throws Exception {
    serial++;
    BigInteger number = BigInteger.valueOf(draft.negativeSerial ? -serial : serial);
    if (draft.revoked) {
      revoked.add(number);
    }
    Date from = Date.from(draft.from);
    Date to = Date.from(draft.to);
    SubjectPublicKeyInfo key = SubjectPublicKeyInfo.getInstance(own.getPublic().getEncoded());
    ContentSigner signer =
        signer(draft, draft.forged ? keys("p256", "forger").getPrivate() : issuerKey);
    if (draft.version1) {
      return new X509v1CertificateBuilder(issuer, number, from, to, draft.subject, key)
          .build(signer)
          .getEncoded();
    }
    var builder = new X509v3CertificateBuilder(issuer, number, from, to, draft.subject, key);
    for (Extension extension : draft.extensions.values()) {
      builder.addExtension(extension);
    }
    return builder.build(signer).getEncoded();
  }

  private static ContentSigner signer(Draft draft, PrivateKey key)
      throws OperatorCreationException {
    String algorithm =
        switch (key.getAlgorithm()) {
          case "RSA" -> draft.digest + (draft.pss ? "withRSAandMGF1" : "withRSA");
          case "EC" -> draft.digest + "withECDSA";
          default -> "Ed25519";
        };
    JcaContentSignerBuilder builder = new JcaContentSignerBuilder(algorithm);
    return (algorithm.endsWith("MGF1") ? builder.setProvider(Pss.PROVIDER) : builder).build(key);
  }

  /// Loaded only for the chains that need it.
  private static final class Pss {
    static final BouncyCastleProvider PROVIDER = new BouncyCastleProvider();
  }

  private KeyPair keys(String type, String position) throws GeneralSecurityException {
    KeyPair pair = keys.get(type + position);
    if (pair == null) {
      KeyPairGenerator generator =
          KeyPairGenerator.getInstance(
              type.startsWith("p") ? "EC" : type.startsWith("rsa") ? "RSA" : "Ed25519");
      if (type.startsWith("p")) {
        generator.initialize(new ECGenParameterSpec("sec" + type + "r1"));
      } else if (type.startsWith("rsa")) {
        generator.initialize(Integer.parseInt(type.substring(3)));
      }
      pair = generator.generateKeyPair();
      keys.put(type + position, pair);
    }
    return pair;
  }

  private static String pem(String label, byte[] der) {
    return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
        .formatted(label, Base64.getMimeEncoder().encodeToString(der));
  }
}
