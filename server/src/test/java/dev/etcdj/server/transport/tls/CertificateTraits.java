package dev.etcdj.server.transport.tls;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1Primitive;
import org.bouncycastle.asn1.DERBMPString;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.DERPrintableString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.DERT61String;
import org.bouncycastle.asn1.DERUTF8String;
import org.bouncycastle.asn1.x500.RDN;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.PolicyConstraints;

/// The ways in which a generated certificate can differ from a plain one, by name.
final class CertificateTraits {
  static final Map<String, Consumer<Draft>> ALL = new LinkedHashMap<>();

  private static final ASN1ObjectIdentifier ONE = new ASN1ObjectIdentifier("1.3.6.1.4.1.32473.1");
  private static final ASN1ObjectIdentifier TWO = new ASN1ObjectIdentifier("1.3.6.1.4.1.32473.2");

  /// A certificate before it is signed.
  static final class Draft {
    X500Name subject;
    String key = "p256";
    String digest = "SHA256";
    boolean pss;
    boolean version1;
    boolean negativeSerial;
    boolean forged;
    boolean revoked;
    boolean trusted;
    boolean shown = true;
    Instant from = Instant.now().minus(Duration.ofDays(2));
    Instant to = Instant.now().plus(Duration.ofDays(2));
    final Map<ASN1ObjectIdentifier, Extension> extensions = new LinkedHashMap<>();

    Draft(String subject) {
      this.subject = new X500Name(subject);
    }

    void put(ASN1ObjectIdentifier id, boolean critical, ASN1Encodable value) {
      try {
        extensions.put(id, new Extension(id, critical, value.toASN1Primitive().getEncoded()));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  static {
    ALL.put("expired", it -> it.to = Instant.now().minus(Duration.ofDays(1)));
    ALL.put("early", it -> it.from = Instant.now().plus(Duration.ofDays(1)));
    ALL.put("eternal", it -> it.to = Instant.parse("9999-12-31T23:59:59Z"));
    ALL.put("v1", it -> it.version1 = true);
    ALL.put("negative-serial", it -> it.negativeSerial = true);
    ALL.put("forged", it -> it.forged = true);
    ALL.put("revoked", it -> it.revoked = true);
    ALL.put("trusted", it -> it.trusted = true);
    ALL.put("untrusted", it -> it.trusted = false);
    ALL.put("shown", it -> it.shown = true);
    ALL.put("hidden", it -> it.shown = false);
    for (String key : List.of("p384", "p521", "rsa1024", "rsa2048", "ed25519")) {
      ALL.put(key, it -> it.key = key);
    }
    ALL.put("sha1", it -> it.digest = "SHA1");
    ALL.put("sha224", it -> it.digest = "SHA224");
    ALL.put("sha384", it -> it.digest = "SHA384");
    ALL.put("pss", it -> it.pss = true);

    subject("root-then-app", new X500Name("CN=root,CN=app"));
    subject("app-then-root", new X500Name("CN=app,CN=root"));
    subject("directory", new X500Name("DC=test,CN=Users,CN=app"));
    subject("joined", new X500Name("C=DE+CN=app"));
    subject("two-in-one", new X500Name("CN=root+CN=app"));
    subject("no-cn", new X500Name("O=root"));
    subject("empty", new X500Name(new RDN[0]));
    commonName("utf8", new DERUTF8String("ünï"));
    commonName("bmp", new DERBMPString("ünï"));
    commonName("t61", new DERT61String("ünï"));
    commonName("padded", new DERUTF8String("root "));
    commonName("nul", new DERUTF8String("root\0"));
    commonName("bad-printable", new DERPrintableString("a_b"));
    commonName("bad-utf8", primitive(new byte[] {0x0c, 1, (byte) 0xff}));

    ALL.put("no-basic", it -> it.extensions.remove(Extension.basicConstraints));
    extension("not-ca", Extension.basicConstraints, true, new BasicConstraints(false));
    extension("is-ca", Extension.basicConstraints, true, new BasicConstraints(true));
    extension("depth0", Extension.basicConstraints, true, new BasicConstraints(0));
    extension("depth1", Extension.basicConstraints, true, new BasicConstraints(1));
    extension("encipher", Extension.keyUsage, true, new KeyUsage(KeyUsage.keyEncipherment));
    extension("cert-sign", Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign));
    extension("no-usage-bits", Extension.keyUsage, true, new DERBitString(new byte[0]));
    usage("server-auth", KeyPurposeId.id_kp_serverAuth);
    usage("client-auth", KeyPurposeId.id_kp_clientAuth);
    usage("any-usage", KeyPurposeId.anyExtendedKeyUsage);
    usage("code-signing", KeyPurposeId.id_kp_codeSigning);
    ASN1ObjectIdentifier netscape = new ASN1ObjectIdentifier("2.16.840.1.113730.1.1");
    extension("netscape", netscape, false, new DERBitString(0x40));
    extension("critical-netscape", netscape, true, new DERBitString(0xc0));
    extension("unknown", ONE, false, DERNull.INSTANCE);
    extension("critical-unknown", ONE, true, DERNull.INSTANCE);

    ALL.put("no-san", it -> it.extensions.remove(Extension.subjectAlternativeName));
    Map<String, GeneralName> names = new LinkedHashMap<>();
    names.put("wildcard", dns("*.in.test"));
    names.put("partial-wildcard", dns("a*.in.test"));
    names.put("wide-wildcard", dns("*.test"));
    names.put("upper", dns("A_1.IN.test"));
    names.put("dotted", dns("a_1.in.test."));
    names.put("outside", dns("a.within.test"));
    names.put("ip", new GeneralName(GeneralName.iPAddress, "192.0.2.1"));
    names.put("ip6", new GeneralName(GeneralName.iPAddress, "2001:db8::1"));
    names.put("uri", uri("spiffe://in.test/app"));
    names.put("urn", uri("urn:app"));
    names.put("email", new GeneralName(GeneralName.rfc822Name, "app@in.test"));
    names.put("dirname", new GeneralName(new X500Name("O=other")));
    names.forEach(
        (name, value) -> {
          extension(
              "san-" + name, Extension.subjectAlternativeName, false, new GeneralNames(value));
          extension(
              "critical-san-" + name,
              Extension.subjectAlternativeName,
              true,
              new GeneralNames(value));
        });

    constraint("domain", dns("in.test"));
    constraint("subdomains", dns(".in.test"));
    constraint("host", dns("a_1.in.test"));
    constraint("other", dns("other.test"));
    constraint("all", dns(""));
    constraint("net", new GeneralName(GeneralName.iPAddress, "192.0.2.0/25"));
    constraint("other-net", new GeneralName(GeneralName.iPAddress, "192.0.2.128/25"));
    constraint("uri", uri("in.test"));
    constraint("mailbox", new GeneralName(GeneralName.rfc822Name, "app@IN.test"));
    constraint("mail-domain", new GeneralName(GeneralName.rfc822Name, ".in.test"));
    constraint("dirname", new GeneralName(new X500Name("O=other")));

    extension("policy1", Extension.certificatePolicies, true, nested(ONE));
    extension("policy2", Extension.certificatePolicies, false, nested(TWO));
    ASN1ObjectIdentifier any = new ASN1ObjectIdentifier("2.5.29.32.0");
    extension("policy-any", Extension.certificatePolicies, false, nested(any));
    extension("policy-map", Extension.policyMappings, true, nested(ONE, TWO));
    for (int skip = 0; skip < 3; skip++) {
      var required = new PolicyConstraints(BigInteger.valueOf(skip), null);
      extension("policy-required" + skip, Extension.policyConstraints, true, required);
    }
    var noMapping = new PolicyConstraints(BigInteger.ZERO, BigInteger.ZERO);
    extension("policy-no-map", Extension.policyConstraints, true, noMapping);
    extension("policy-no-any", Extension.inhibitAnyPolicy, true, new ASN1Integer(0));
  }

  private CertificateTraits() {}

  /// The names that contain one of these words.
  static List<String> named(String... words) {
    List<String> names = new ArrayList<>(ALL.keySet());
    names.removeIf(name -> Arrays.stream(words).noneMatch(name::contains));
    return names;
  }

  static GeneralName dns(String name) {
    return new GeneralName(GeneralName.dNSName, name);
  }

  private static GeneralName uri(String name) {
    return new GeneralName(GeneralName.uniformResourceIdentifier, name);
  }

  private static ASN1Encodable nested(ASN1Encodable... parts) {
    return new DERSequence(new DERSequence(parts));
  }

  private static ASN1Primitive primitive(byte[] der) {
    try {
      return ASN1Primitive.fromByteArray(der);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void subject(String name, X500Name subject) {
    ALL.put("subject-" + name, it -> it.subject = subject);
  }

  private static void commonName(String name, ASN1Encodable value) {
    subject(name, new X500Name(new RDN[] {new RDN(BCStyle.CN, value)}));
  }

  private static void usage(String name, KeyPurposeId purpose) {
    extension(name, Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purpose));
  }

  private static void constraint(String name, GeneralName base) {
    GeneralSubtree[] trees = {new GeneralSubtree(base)};
    extension("permit-" + name, Extension.nameConstraints, true, new NameConstraints(trees, null));
    extension(
        "exclude-" + name, Extension.nameConstraints, false, new NameConstraints(null, trees));
  }

  private static void extension(
      String name, ASN1ObjectIdentifier id, boolean critical, ASN1Encodable value) {
    ALL.put(name, it -> it.put(id, critical, value));
  }
}
