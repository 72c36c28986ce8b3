package dev.etcdj.proto.x509;

import java.math.BigInteger;
import java.security.cert.CertificateParsingException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The names for which a CA may sign (RFC 5280 §4.2.1.10). As in Go, they limit alternative names
/// and not the subject, and a kind of name without a constraint is free. Immutable.
final class NameConstraints {
  private static final Pattern AUTHORITY =
      Pattern.compile("(?:[A-Za-z][A-Za-z0-9+.-]*:)?//(?:[^/?#]*@)?([^/?#]*)");

  private final Subtrees permitted;
  private final Subtrees excluded;

  NameConstraints(Der value) throws CertificateParsingException {
    permitted = new Subtrees(value.optional(Der.CONSTRUCTED));
    excluded = new Subtrees(value.optional(Der.CONSTRUCTED + 1));
    Der.require(!value.hasNext() && permitted.count + excluded.count > 0);
  }

  /// False if it constrains a kind of name that is not checked, such as directory names.
  boolean isUnderstood() {
    return !permitted.hasOtherKinds && !excluded.hasOtherKinds;
  }

  /// Checks the alternative names of a certificate below the CA.
  void check(Extensions names) throws VerificationException {
    for (byte[] address : names.addresses) {
      Predicate<Network> contains = network -> network.contains(address);
      String what = "IP address \"" + HostNames.address(address).getHostAddress() + "\"";
      check(what, permitted.networks, contains, excluded.networks, contains);
    }
    for (String name : names.dnsNames) {
      checkDomain("DNS name \"" + name + "\"", name, permitted.domains, excluded.domains);
    }
    for (String uri : names.uris) {
      String what = "URI \"" + uri + "\"";
      String host = authority(uri).replaceFirst(":\\d*$", "");
      if (host.isEmpty() || host.contains(":") || HostNames.literal(host) != null) {
        throw refusal(what + " cannot be matched against constraints");
      }
      checkDomain(what, host, permitted.uriDomains, excluded.uriDomains);
    }
    for (String email : names.emails) {
      int at = email.lastIndexOf('@');
      String domain = email.substring(at + 1);
      if (at < 1 || !isDomain(domain)) {
        throw refusal("cannot parse rfc822Name \"" + email + "\"");
      }
      Predicate<String> matches =
          rule -> rule.contains("@") ? mailbox(rule).equals(mailbox(email)) : isIn(domain, rule);
      check("email address \"" + email + "\"", permitted.emails, matches, excluded.emails, matches);
    }
  }

  /// The address without quoting in its local part, and with its domain in lower case.
  private static String mailbox(String email) {
    int at = email.lastIndexOf('@');
    return email.substring(0, at).replace("\"", "").replace("\\", "")
        + email.substring(at).toLowerCase(Locale.ROOT);
  }

  private static void checkDomain(
      String what, String name, List<String> permitted, List<String> excluded)
      throws VerificationException {
    if (!isDomain(name)) {
      throw refusal("cannot parse " + what);
    }
    // A wildcard is excluded as soon as one of the names that it stands for is.
    Predicate<String> overlaps =
        rule ->
            isIn(name, rule)
                || (name.startsWith("*")
                    && !parent(rule).isEmpty()
                    && parent(rule).equalsIgnoreCase(parent(name)));
    check(what, permitted, rule -> isIn(name, rule), excluded, overlaps);
  }

  private static <T> void check(
      String what, List<T> permitted, Predicate<T> permits, List<T> excluded, Predicate<T> excludes)
      throws VerificationException {
    if (!permitted.isEmpty() && permitted.stream().noneMatch(permits)) {
      throw refusal(what + " is not permitted by any constraint");
    }
    for (T rule : excluded) {
      if (excludes.test(rule)) {
        throw refusal(what + " is excluded by constraint \"" + rule + "\"");
      }
    }
  }

  private static VerificationException refusal(String detail) {
    return new VerificationException(
        "x509: a root or intermediate certificate is not authorized to sign for this name: "
            + detail);
  }

  /// A rule that begins with a dot stands for subdomains only.
  private static boolean isIn(String name, String rule) {
    int start = name.length() - rule.length();
    return rule.isEmpty()
        || (name.regionMatches(true, start, rule, 0, rule.length())
            && (start == 0 || rule.startsWith(".") || name.charAt(start - 1) == '.'));
  }

  private static String parent(String name) {
    int dot = name.indexOf('.');
    return dot < 0 ? "" : name.substring(dot);
  }

  /// Host and port of a URI; empty if it has none.
  static String authority(String uri) {
    Matcher authority = AUTHORITY.matcher(uri);
    return authority.lookingAt() ? authority.group(1) : "";
  }

  /// Whether all characters are visible and no label is empty. The empty name passes.
  static boolean isDomain(String name) {
    return !name.startsWith(".")
        && !name.endsWith(".")
        && !name.contains("..")
        && name.chars().allMatch(c -> c > ' ' && c < 0x7f);
  }

  private record Network(int bytes, BigInteger address, int prefixBits) {
    static Network parse(byte[] value) throws CertificateParsingException {
      Der.require(value.length == 8 || value.length == 32);
      int bytes = value.length / 2;
      BigInteger mask = new BigInteger(1, value, bytes, bytes);
      int prefixBits = mask.bitCount();
      Der.require(prefixBits == 0 || mask.getLowestSetBit() == 8 * bytes - prefixBits);
      return new Network(bytes, new BigInteger(1, Arrays.copyOf(value, bytes)), prefixBits);
    }

    boolean contains(byte[] other) {
      return other.length == bytes
          && new BigInteger(1, other).xor(address).bitLength() <= 8 * bytes - prefixBits;
    }

    @Override
    public String toString() {
      byte[] padded = address.setBit(8 * bytes).toByteArray();
      return HostNames.address(Arrays.copyOfRange(padded, 1, padded.length)).getHostAddress()
          + "/"
          + prefixBits;
    }
  }

  private static final class Subtrees {
    final List<String> domains = new ArrayList<>();
    final List<String> uriDomains = new ArrayList<>();
    final List<String> emails = new ArrayList<>();
    final List<Network> networks = new ArrayList<>();
    boolean hasOtherKinds;
    int count;

    Subtrees(@Nullable Der list) throws CertificateParsingException {
      for (; list != null && list.hasNext(); count++) {
        Der name = list.next(Der.SEQUENCE).next();
        switch (name.tag) {
          case Extensions.DNS -> domains.add(rule(name.ascii()));
          case Extensions.IP -> networks.add(Network.parse(name.content()));
          case Extensions.URI -> {
            Der.require(HostNames.literal(name.ascii()) == null);
            uriDomains.add(rule(name.ascii()));
          }
          case Extensions.EMAIL -> emails.add(rule(name.ascii()));
          default -> hasOtherKinds = true;
        }
      }
    }

    private static String rule(String text) throws CertificateParsingException {
      if (text.endsWith(".") || !isDomain(text.startsWith(".") ? text.substring(1) : text)) {
        throw new CertificateParsingException(
            "x509: failed to parse name constraint \"" + text + "\"");
      }
      return text;
    }
  }
}
