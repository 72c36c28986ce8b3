package dev.etcdj.proto.x509;

import java.security.cert.CertificateParsingException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The extensions of a certificate that verification needs (RFC 5280 §4.2). No field changes after
/// [#parse].
final class Extensions {
  static final String ALTERNATIVE_NAMES = "2.5.29.17";
  static final int UNLIMITED = Integer.MAX_VALUE;

  /// Tags of a GeneralName.
  static final int EMAIL = Der.PRIMITIVE + 1;

  static final int DNS = Der.PRIMITIVE + 2;
  static final int URI = Der.PRIMITIVE + 6;
  static final int IP = Der.PRIMITIVE + 7;

  /// The content of every extension, by its identifier.
  final Map<String, byte[]> values = new HashMap<>();

  final Set<String> critical = new HashSet<>();
  boolean hasUnhandledCritical;

  boolean hasBasicConstraints;
  boolean isCa;
  int maxPathLength = UNLIMITED;

  /// Null without the extension.
  boolean @Nullable [] keyUsage;

  final List<String> extendedKeyUsage = new ArrayList<>();

  final List<String> dnsNames = new ArrayList<>();
  final List<String> emails = new ArrayList<>();
  final List<String> uris = new ArrayList<>();
  final List<byte[]> addresses = new ArrayList<>();
  @Nullable NameConstraints nameConstraints;

  final Set<String> policies = new HashSet<>();

  /// The subject's policies that stand for each of the issuer's.
  final Map<String, Set<String>> policyMappings = new HashMap<>();

  int requireExplicitPolicy = UNLIMITED;
  int inhibitPolicyMapping = UNLIMITED;
  int inhibitAnyPolicy = UNLIMITED;

  private Extensions() {}

  /// @param list null when the certificate has none
  static Extensions parse(@Nullable Der list) throws CertificateParsingException {
    Extensions all = new Extensions();
    while (list != null && list.hasNext()) {
      Der extension = list.next(Der.SEQUENCE);
      String id = extension.next(Der.OID).oid();
      boolean isCritical = extension.flag();
      byte[] value = extension.next(Der.OCTET_STRING).content();
      if (all.values.put(id, value) != null) {
        throw new CertificateParsingException(
            "x509: certificate contains duplicate extension with OID \"" + id + "\"");
      }
      boolean handled = all.read(id, isCritical, Der.over(value));
      if (isCritical) {
        all.critical.add(id);
        all.hasUnhandledCritical |= !handled;
      }
    }
    return all;
  }

  /// @return whether all of the extension is understood
  private boolean read(String id, boolean isCritical, Der value)
      throws CertificateParsingException {
    switch (id) {
      case "2.5.29.14" -> requireNotCritical(isCritical, "subject key identifier");
      case "2.5.29.35" -> requireNotCritical(isCritical, "authority key identifier");
      case "1.3.6.1.5.5.7.1.1" -> requireNotCritical(isCritical, "authority info access");
      case "2.5.29.15" -> readKeyUsage(value.next(Der.BIT_STRING).bits());
      case ALTERNATIVE_NAMES -> {
        return readAlternativeNames(value.next(Der.SEQUENCE));
      }
      case "2.5.29.19" -> {
        Der constraints = value.next(Der.SEQUENCE);
        hasBasicConstraints = true;
        isCa = constraints.flag();
        maxPathLength = limit(constraints.optional(Der.INTEGER));
      }
      case "2.5.29.30" -> {
        NameConstraints constraints = new NameConstraints(value.next(Der.SEQUENCE));
        nameConstraints = constraints;
        return constraints.isUnderstood();
      }
      // CRL distribution points. Nothing is fetched from them.
      case "2.5.29.31" -> value.next(Der.SEQUENCE);
      case "2.5.29.32" -> {
        for (Der list = value.next(Der.SEQUENCE); list.hasNext(); ) {
          Der.require(policies.add(list.next(Der.SEQUENCE).next(Der.OID).oid()));
        }
      }
      case "2.5.29.33" -> {
        for (Der list = value.next(Der.SEQUENCE); list.hasNext(); ) {
          Der pair = list.next(Der.SEQUENCE);
          policyMappings
              .computeIfAbsent(pair.next(Der.OID).oid(), oid -> new HashSet<>())
              .add(pair.next(Der.OID).oid());
        }
      }
      case "2.5.29.36" -> {
        Der constraints = value.next(Der.SEQUENCE);
        requireExplicitPolicy = limit(constraints.optional(Der.PRIMITIVE));
        inhibitPolicyMapping = limit(constraints.optional(Der.PRIMITIVE + 1));
      }
      case "2.5.29.37" -> {
        for (Der list = value.next(Der.SEQUENCE); list.hasNext(); ) {
          extendedKeyUsage.add(list.next(Der.OID).oid());
        }
      }
      case "2.5.29.54" -> inhibitAnyPolicy = value.next(Der.INTEGER).count();
      default -> {
        return false;
      }
    }
    return true;
  }

  private static int limit(@Nullable Der value) throws CertificateParsingException {
    return value == null ? UNLIMITED : value.count();
  }

  private static void requireNotCritical(boolean isCritical, String name)
      throws CertificateParsingException {
    if (isCritical) {
      throw new CertificateParsingException("x509: " + name + " incorrectly marked critical");
    }
  }

  private void readKeyUsage(byte[] bits) {
    boolean[] usage = new boolean[9];
    for (int i = 0; i < usage.length && i / 8 < bits.length; i++) {
      usage[i] = (bits[i / 8] & 0x80 >> i % 8) != 0;
    }
    keyUsage = usage;
  }

  private boolean readAlternativeNames(Der names) throws CertificateParsingException {
    while (names.hasNext()) {
      Der name = names.next();
      switch (name.tag) {
        case EMAIL -> emails.add(name.ascii());
        case DNS -> dnsNames.add(name.ascii());
        case URI -> {
          String uri = name.ascii();
          if (!NameConstraints.isDomain(NameConstraints.authority(uri))) {
            throw new CertificateParsingException(
                "x509: cannot parse URI \"" + uri + "\": invalid domain");
          }
          uris.add(uri);
        }
        case IP -> {
          byte[] address = name.content();
          Der.require(address.length == 4 || address.length == 16);
          addresses.add(address);
        }
        default -> {}
      }
    }
    return emails.size() + dnsNames.size() + uris.size() + addresses.size() > 0;
  }

  /// A key usage without any bit restricts nothing.
  boolean allowsCertificateSigning() {
    boolean[] usage = keyUsage;
    if (usage == null) {
      return true;
    }
    boolean any = false;
    for (boolean bit : usage) {
      any |= bit;
    }
    return !any || usage[5];
  }
}
