package dev.etcdj.proto.x509;

import java.math.BigInteger;
import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PublicKey;
import java.security.SignatureException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.Date;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/// An X.509 certificate, parsed as Go parses it. The JDK's parser refuses some that Go accepts,
/// such as those with an empty subject, and does not keep the order of a subject's attributes.
/// Immutable.
public final class ParsedCertificate extends X509Certificate {
  private static final long serialVersionUID = 1L;
  private static final int UTC_TIME = 0x17;
  private static final int GENERALIZED_TIME = 0x18;
  private static final Pattern TIME =
      Pattern.compile("(\\d{4})(\\d\\d)(\\d\\d)(\\d\\d)(\\d\\d)(\\d\\d)?(Z|[+-]\\d{4})");

  // Certificate serializes itself by its encoding.
  final transient DistinguishedName subject;
  final transient DistinguishedName issuer;
  final transient Extensions extensions;
  final transient Instant notBefore;
  final transient Instant notAfter;
  private final transient byte[] encoded;
  private final transient byte[] signed;
  private final transient byte[] algorithm;
  private final transient String algorithmId;
  private final transient byte[] signature;
  private final transient byte[] keyInfo;
  private final transient int version;
  private final transient BigInteger serial;

  /// @param der exactly one certificate
  public ParsedCertificate(byte[] der) throws CertificateParsingException {
    encoded = der.clone();
    Der input = Der.over(encoded);
    Der certificate = input.next(Der.SEQUENCE);
    Der.require(!input.hasNext());
    Der body = certificate.next(Der.SEQUENCE);
    signed = body.encoded();
    Der explicitVersion = body.optional(Der.CONSTRUCTED);
    version = explicitVersion == null ? 1 : explicitVersion.next(Der.INTEGER).count() + 1;
    Der.require(version >= 1 && version <= 3);
    serial = body.next(Der.INTEGER).integer();
    if (serial.signum() < 0) {
      throw new CertificateParsingException("x509: negative serial number");
    }
    Der identifier = body.next(Der.SEQUENCE);
    algorithm = identifier.encoded();
    algorithmId = identifier.next(Der.OID).oid();
    Der.require(Arrays.equals(algorithm, certificate.next(Der.SEQUENCE).encoded()));
    signature = certificate.next(Der.BIT_STRING).bits();
    issuer = new DistinguishedName(body.next(Der.SEQUENCE));
    Der validity = body.next(Der.SEQUENCE);
    notBefore = time(validity.next());
    notAfter = time(validity.next());
    subject = new DistinguishedName(body.next(Der.SEQUENCE));
    keyInfo = body.next(Der.SEQUENCE).encoded();
    body.optional(Der.PRIMITIVE + 1);
    body.optional(Der.PRIMITIVE + 2);
    Der list = version == 3 ? body.optional(Der.CONSTRUCTED + 3) : null;
    extensions = Extensions.parse(list == null ? null : list.next(Der.SEQUENCE));
  }

  /// Parses the encoding of `certificate` again, unless it is of this class.
  public static ParsedCertificate of(Certificate certificate) throws CertificateException {
    return certificate instanceof ParsedCertificate parsed
        ? parsed
        : new ParsedCertificate(certificate.getEncoded());
  }

  private static Instant time(Der value) throws CertificateParsingException {
    Der.require(value.tag == UTC_TIME || value.tag == GENERALIZED_TIME);
    String text = value.ascii();
    if (value.tag == UTC_TIME) {
      text = (text.compareTo("50") < 0 ? "20" : "19") + text;
    }
    Matcher parts = TIME.matcher(text);
    Der.require(parts.matches());
    int[] fields = new int[6];
    Arrays.setAll(
        fields, i -> parts.group(i + 1) == null ? 0 : Integer.parseInt(parts.group(i + 1)));
    try {
      ZoneOffset offset = ZoneOffset.of(parts.group(7));
      return OffsetDateTime.of(
              fields[0], fields[1], fields[2], fields[3], fields[4], fields[5], 0, offset)
          .toInstant();
    } catch (DateTimeException e) {
      throw new CertificateParsingException("x509: malformed validity", e);
    }
  }

  /// The last common name of the subject, which is the name of the user; empty if there is none.
  public String commonName() {
    return subject.commonName;
  }

  /// The DNS names among the subject's alternative names.
  public List<String> dnsNames() {
    return List.copyOf(extensions.dnsNames);
  }

  /// The IP addresses among the subject's alternative names.
  public List<InetAddress> addresses() {
    return extensions.addresses.stream().map(HostNames::address).toList();
  }

  /// @throws GeneralSecurityException if Go does not support this type or size of key
  public PublicKey supportedKey() throws GeneralSecurityException {
    return Algorithms.publicKey(keyInfo);
  }

  void checkSignature(PublicKey issuerKey) throws GeneralSecurityException {
    Algorithms.verify(algorithm, issuerKey, signed, signature);
  }

  /// Whether both are for the same subject, key and alternative names, as cross-signed CAs are.
  boolean hasSameHolder(ParsedCertificate other) {
    return subject.equals(other.subject)
        && Arrays.equals(keyInfo, other.keyInfo)
        && Arrays.equals(
            extensions.values.get(Extensions.ALTERNATIVE_NAMES),
            other.extensions.values.get(Extensions.ALTERNATIVE_NAMES));
  }

  /// @throws IllegalStateException where [#supportedKey] fails
  @Override
  public PublicKey getPublicKey() {
    try {
      return supportedKey();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
  }

  @Override
  public void verify(PublicKey key) throws SignatureException {
    try {
      checkSignature(key);
    } catch (GeneralSecurityException e) {
      throw new SignatureException(e.getMessage(), e);
    }
  }

  @Override
  public void verify(PublicKey key, String provider) throws SignatureException {
    verify(key);
  }

  @Override
  public void checkValidity() throws CertificateExpiredException, CertificateNotYetValidException {
    checkValidity(new Date());
  }

  @Override
  public void checkValidity(Date date)
      throws CertificateExpiredException, CertificateNotYetValidException {
    if (date.toInstant().isAfter(notAfter)) {
      throw new CertificateExpiredException("NotAfter: " + notAfter);
    }
    if (date.toInstant().isBefore(notBefore)) {
      throw new CertificateNotYetValidException("NotBefore: " + notBefore);
    }
  }

  @Override
  public byte[] getEncoded() {
    return encoded.clone();
  }

  @Override
  public int getVersion() {
    return version;
  }

  @Override
  public BigInteger getSerialNumber() {
    return serial;
  }

  @Override
  public X500Principal getIssuerX500Principal() {
    return issuer.principal();
  }

  @Override
  public X500Principal getSubjectX500Principal() {
    return subject.principal();
  }

  @Override
  @SuppressWarnings("deprecation") // X509Certificate requires this method
  public Principal getIssuerDN() {
    return issuer.principal();
  }

  @Override
  @SuppressWarnings("deprecation") // X509Certificate requires this method
  public Principal getSubjectDN() {
    return subject.principal();
  }

  @Override
  public Date getNotBefore() {
    return Date.from(notBefore);
  }

  @Override
  public Date getNotAfter() {
    return Date.from(notAfter);
  }

  @Override
  public byte[] getTBSCertificate() {
    return signed.clone();
  }

  @Override
  public byte[] getSignature() {
    return signature.clone();
  }

  @Override
  public String getSigAlgName() {
    return Algorithms.signatureName(algorithmId);
  }

  @Override
  public String getSigAlgOID() {
    return algorithmId;
  }

  @Override
  public byte @Nullable [] getSigAlgParams() {
    try {
      Der fields = Der.over(algorithm).next();
      fields.next();
      Der parameters = fields.optional(Der.SEQUENCE);
      return parameters == null ? null : parameters.encoded();
    } catch (CertificateParsingException malformed) {
      return null;
    }
  }

  /// Unique identifiers are obsolete and are not kept.
  @Override
  public boolean @Nullable [] getIssuerUniqueID() {
    return null;
  }

  @Override
  public boolean @Nullable [] getSubjectUniqueID() {
    return null;
  }

  @Override
  public boolean @Nullable [] getKeyUsage() {
    return extensions.keyUsage == null ? null : extensions.keyUsage.clone();
  }

  @Override
  public int getBasicConstraints() {
    return extensions.isCa ? extensions.maxPathLength : -1;
  }

  @Override
  public boolean hasUnsupportedCriticalExtension() {
    return extensions.hasUnhandledCritical;
  }

  @Override
  public Set<String> getCriticalExtensionOIDs() {
    return new HashSet<>(extensions.critical);
  }

  @Override
  public Set<String> getNonCriticalExtensionOIDs() {
    Set<String> ids = new HashSet<>(extensions.values.keySet());
    ids.removeAll(extensions.critical);
    return ids;
  }

  @Override
  public byte @Nullable [] getExtensionValue(String id) {
    byte[] value = extensions.values.get(id);
    return value == null ? null : Der.encode(Der.OCTET_STRING, value);
  }

  @Override
  public String toString() {
    return "certificate " + serial.toString(16) + " of \"" + commonName() + "\"";
  }
}
