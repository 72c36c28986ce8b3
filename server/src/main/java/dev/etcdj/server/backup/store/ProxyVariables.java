package dev.etcdj.server.backup.store;

import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Reads `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY` as Go's `net/http` does, because that is the
/// meaning which they have for etcd and Kubernetes. No name is resolved. Immutable.
final class ProxyVariables {
  private static final Pattern RANGE = Pattern.compile("(.+)/([0-9]{1,3})");
  private static final Pattern WITH_PORT = Pattern.compile("(\\[.+]|[^:]+):([0-9]+)");
  private static final Pattern PROXY =
      Pattern.compile("(?:(\\w+)://)?(?:([^/]*)@)?(\\[[^]]+]|[^:/@\\s]+)(?::([0-9]{1,5}))?/?");

  private final Map<String, String> environment;

  /// @param credentials `user:password`, or null
  record Server(boolean isSocks, String host, int port, @Nullable String credentials) {
    @Override
    public String toString() {
      return host + ":" + port;
    }
  }

  ProxyVariables(Map<String, String> environment) {
    this.environment = Map.copyOf(environment);
  }

  /// Whether a proxy is set for the scheme of `target`, even if that host is exempt.
  boolean isSetFor(URI target) {
    return !value(variableOf(target)).isEmpty();
  }

  /// Returns null for a direct connection.
  ///
  /// @throws IOException if the variable that applies cannot be used; the message does not quote
  ///     it, since it may hold a password
  @Nullable Server proxyFor(URI target) throws IOException {
    if (!isSetFor(target) || isExempt(target)) {
      return null;
    }
    String variable = variableOf(target);
    Matcher url = PROXY.matcher(value(variable).strip());
    if (!url.matches() || (url.group(4) != null && Integer.parseInt(url.group(4)) > 0xffff)) {
      throw new IOException(
          variable + " is not a URL of the form http://[user:password@]host:port");
    }
    String scheme = url.group(1) == null ? "http" : url.group(1).toLowerCase(Locale.ROOT);
    boolean isSocks = scheme.equals("socks5") || scheme.equals("socks5h");
    if (isSocks ? url.group(2) != null : !scheme.equals("http")) {
      throw new IOException(
          variable
              + " must name an http:// proxy, or a socks5:// proxy without a password; or exempt "
              + target.getHost()
              + " in NO_PROXY");
    }
    int port = url.group(4) != null ? Integer.parseInt(url.group(4)) : isSocks ? 1080 : 80;
    return new Server(isSocks, withoutBrackets(url.group(3)), port, decode(variable, url.group(2)));
  }

  private static @Nullable String decode(String variable, @Nullable String userInfo)
      throws IOException {
    try {
      return userInfo == null
          ? null
          : new URI("//" + userInfo.replace("@", "%40") + "@host").getUserInfo();
    } catch (URISyntaxException _) {
      throw new IOException("the password in " + variable + " must be percent-encoded");
    }
  }

  private static String variableOf(URI target) {
    return target.getScheme().equals("https") ? "HTTPS_PROXY" : "HTTP_PROXY";
  }

  private String value(String name) {
    String value = environment.getOrDefault(name, "");
    return value.isEmpty() ? environment.getOrDefault(name.toLowerCase(Locale.ROOT), "") : value;
  }

  private boolean isExempt(URI target) {
    String host = withoutBrackets(String.valueOf(target.getHost())).toLowerCase(Locale.ROOT);
    int port =
        target.getPort() >= 0 ? target.getPort() : target.getScheme().equals("https") ? 443 : 80;
    InetAddress address = literal(host);
    return host.equals("localhost")
        || (address != null && address.isLoopbackAddress())
        || Arrays.stream(value("NO_PROXY").toLowerCase(Locale.ROOT).split(","))
            .map(String::strip)
            .anyMatch(entry -> !entry.isEmpty() && matches(entry, host, address, port));
  }

  private static boolean matches(
      String entry, String host, @Nullable InetAddress address, int port) {
    if (entry.equals("*")) {
      return true;
    }
    Matcher range = RANGE.matcher(entry);
    if (range.matches()) {
      return contains(literal(range.group(1)), Integer.parseInt(range.group(2)), address);
    }
    Matcher withPort = WITH_PORT.matcher(entry);
    String name = entry;
    if (withPort.matches()) {
      if (!withPort.group(2).equals(Integer.toString(port))) {
        return false;
      }
      name = withoutBrackets(withPort.group(1));
    }
    if (address != null) {
      return address.equals(literal(name));
    }
    String domain = name.startsWith("*.") ? name.substring(1) : name;
    return domain.startsWith(".")
        ? host.endsWith(domain)
        : host.equals(domain) || host.endsWith("." + domain);
  }

  private static boolean contains(
      @Nullable InetAddress network, int prefixBits, @Nullable InetAddress address) {
    if (network == null || address == null) {
      return false;
    }
    byte[] first = network.getAddress();
    byte[] second = address.getAddress();
    int hostBits = first.length * Byte.SIZE - prefixBits;
    return first.length == second.length
        && hostBits >= 0
        && new BigInteger(1, first).xor(new BigInteger(1, second)).bitLength() <= hostBits;
  }

  /// Returns null for a name. The JDK would also take `10` or `10.1` for an address.
  private static @Nullable InetAddress literal(String host) {
    try {
      return host.contains(":") || host.matches("[0-9]+(\\.[0-9]+){3}")
          ? InetAddress.ofLiteral(host)
          : null;
    } catch (IllegalArgumentException _) {
      return null;
    }
  }

  private static String withoutBrackets(String host) {
    return host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
  }
}
