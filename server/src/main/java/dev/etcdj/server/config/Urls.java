package dev.etcdj.server.config;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// URL lists as flags and member records hold them.
public final class Urls {
  private static final Set<String> SCHEMES = Set.of("http", "https", "unix", "unixs");

  private static final Pattern ADDRESS =
      Pattern.compile("(?<host>\\[[^]]+]|[^:\\[\\]@]*):(?<port>[^:\\[\\]@]*)");

  /// A host and a port. `unix:2379` names a socket file.
  private static final Pattern BARE_ADDRESS =
      Pattern.compile("(?!(http|unix)s?:)(\\[[^]]+]|[\\w.-]*):\\d+");

  private Urls() {}

  /// A comma-separated list, sorted as etcd sorts it.
  ///
  /// @throws IllegalArgumentException with etcd's words for what is wrong
  public static List<URI> parseList(String text) {
    List<URI> urls = new ArrayList<>();
    for (String part : text.split(",", -1)) {
      urls.add(parse(part.strip()));
    }
    urls.sort((a, b) -> a.toString().compareTo(b.toString()));
    return List.copyOf(urls);
  }

  /// One URL: a known scheme and, for http, host and port and no path.
  public static URI parse(String text) {
    if (BARE_ADDRESS.matcher(text).matches()) {
      throw withoutScheme(text);
    }
    URI url;
    try {
      url = new URI(text);
    } catch (URISyntaxException e) {
      String reason =
          text.contains("[") && !text.contains("]") ? "missing ']' in host" : e.getReason();
      throw new IllegalArgumentException("parse \"" + text + "\": " + reason, e);
    }
    if (url.getScheme() == null || !SCHEMES.contains(url.getScheme())) {
      throw new IllegalArgumentException("URL scheme must be http, https, unix, or unixs: " + text);
    }
    if (url.getScheme().startsWith("http")) {
      Matcher address = ADDRESS.matcher(String.valueOf(url.getRawAuthority()));
      if (!address.matches()) {
        throw new IllegalArgumentException(
            "URL address does not have the form \"host:port\": " + text);
      }
      if (!address.group("port").matches("[0-9]*")) {
        throw new IllegalArgumentException(
            "parse \"%s\": invalid port \":%s\" after host".formatted(text, address.group("port")));
      }
      if (url.getPath() != null && !url.getPath().isEmpty()) {
        throw new IllegalArgumentException("URL must not contain a path: " + text);
      }
    }
    return url;
  }

  /// The reasons are those of Go's parser, which takes a host name for the scheme.
  private static IllegalArgumentException withoutScheme(String address) {
    boolean hasHost = !address.startsWith(":");
    String reason =
        address.matches("[A-Za-z][A-Za-z0-9.-]*:\\d+")
            ? "URL scheme must be http, https, unix, or unixs: " + address
            : "parse \"%s\": %s"
                .formatted(
                    address,
                    hasHost
                        ? "first path segment in URL cannot contain colon"
                        : "missing protocol scheme");
    return new IllegalArgumentException(
        "%s; did you mean http://%s%s?".formatted(reason, hasHost ? "" : "127.0.0.1", address));
  }

  /// The host to connect to, without brackets. [URI#getHost] knows none with an underscore, which
  /// names of containers have.
  public static String host(URI url) {
    Matcher address = ADDRESS.matcher(String.valueOf(url.getRawAuthority()));
    return address.matches()
        ? address.group("host").replace("[", "").replace("]", "")
        : String.valueOf(url.getHost());
  }

  /// The port of the URL, or `otherwise` when it has none. As in etcd, [#parse] takes any digits,
  /// so it may be one that no socket has; the highest `int` stands for all that are higher.
  public static int port(URI url, int otherwise) {
    Matcher address = ADDRESS.matcher(String.valueOf(url.getRawAuthority()));
    if (!address.matches() || address.group("port").isEmpty()) {
      return otherwise;
    }
    try {
      return Integer.parseInt(address.group("port"));
    } catch (NumberFormatException tooLong) {
      return Integer.MAX_VALUE;
    }
  }

  /// Whether `url` asks for TLS.
  public static boolean isSecure(URI url) {
    return url.getScheme().equals("https") || url.getScheme().equals("unixs");
  }

  /// Whether `url` is `local://name`: an address inside this JVM, reached without a socket. Only
  /// embedded members have such URLs; flags and requests cannot name them.
  public static boolean isLocal(URI url) {
    return "local".equals(url.getScheme());
  }

  /// The URLs as text, in their order.
  public static List<String> texts(List<URI> urls) {
    return urls.stream().map(URI::toString).toList();
  }
}
