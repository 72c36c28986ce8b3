package dev.etcdj.proto.x509;

import com.google.common.net.InetAddresses;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Matches a host against the alternative names of a certificate. The common name never counts.
/// Labels may contain underscores, and a wildcard stands for the whole first label.
public final class HostNames {
  private static final Pattern LABEL = Pattern.compile("[a-z0-9_][a-z0-9_-]*");

  /// Only the dotted quad is an address: `127.1` is a name to Go.
  private static final Pattern IPV4 = Pattern.compile("((0|[1-9]\\d{0,2})\\.){3}(0|[1-9]\\d{0,2})");

  private HostNames() {}

  /// @param host a name or an IP address
  public static boolean matches(ParsedCertificate certificate, String host) {
    InetAddress address = literal(host);
    return address != null
        ? certificate.addresses().contains(address)
        : certificate.dnsNames().stream().anyMatch(name -> covers(name, host));
  }

  /// Says why `certificate` does not match `host`.
  public static String mismatch(ParsedCertificate certificate, String host) {
    if (certificate.getExtensionValue(Extensions.ALTERNATIVE_NAMES) == null
        && covers(certificate.commonName(), host)) {
      return "x509: certificate relies on legacy Common Name field, use SANs instead";
    }
    boolean isAddress = literal(host) != null;
    List<String> valid =
        isAddress
            ? certificate.addresses().stream().map(InetAddress::getHostAddress).toList()
            : certificate.dnsNames();
    if (!valid.isEmpty()) {
      return "x509: certificate is valid for " + String.join(", ", valid) + ", not " + host;
    }
    return isAddress
        ? "x509: cannot validate certificate for "
            + host
            + " because it doesn't contain any IP SANs"
        : "x509: certificate is not valid for any names, but wanted to match " + host;
  }

  private static boolean covers(String name, String host) {
    if (host.isEmpty() || host.equals(".") || host.chars().anyMatch(c -> c > 0x7f)) {
      return false;
    }
    String pattern = name.toLowerCase(Locale.ROOT);
    String given = host.toLowerCase(Locale.ROOT);
    String wanted = given.endsWith(".") ? given.substring(0, given.length() - 1) : given;
    boolean wildcard = pattern.startsWith("*.");
    if (!isHostName(wanted) || !isHostName(wildcard ? pattern.substring(2) : pattern)) {
      return pattern.equals(given);
    }
    int dot = wanted.indexOf('.');
    return wildcard
        ? dot > 0 && pattern.substring(1).equals(wanted.substring(dot))
        : pattern.equals(wanted);
  }

  private static boolean isHostName(String name) {
    for (String label : name.split("\\.", -1)) {
      if (!LABEL.matcher(label).matches()) {
        return false;
      }
    }
    return true;
  }

  /// The address that `host` spells out; null if it is a name.
  static @Nullable InetAddress literal(String host) {
    if (host.indexOf(':') < 0 && !IPV4.matcher(host).matches()) {
      return null;
    }
    // Guava accepts the digits of any script, and an empty IPv6 zone.
    if (host.chars().anyMatch(c -> c > 0x7f) || host.endsWith("%") || host.endsWith("%]")) {
      return null;
    }
    try {
      // Neither method queries DNS.
      return host.startsWith("[")
          ? InetAddresses.forUriString(host)
          : InetAddresses.forString(host);
    } catch (IllegalArgumentException name) {
      return null;
    }
  }

  /// @param bytes 4 or 16
  static InetAddress address(byte[] bytes) {
    try {
      return InetAddress.getByAddress(bytes);
    } catch (UnknownHostException e) {
      throw new IllegalArgumentException(e);
    }
  }
}
