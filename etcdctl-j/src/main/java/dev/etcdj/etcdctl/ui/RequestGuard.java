package dev.etcdj.etcdctl.ui;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;

/// Keeps other web sites and other users of this machine away from the cluster's data.
///
/// The token reaches the page in the URL's fragment, which a browser never sends, and comes back in
/// a header. It is not a cookie, because a browser sends cookies to every port of a host.
/// Thread: safe.
final class RequestGuard {
  private static final int TOKEN_BYTES = 24;

  /// Any port is accepted, because an SSH tunnel may use another. DNS rebinding needs a name.
  private static final Pattern LOOPBACK =
      Pattern.compile("(127\\.0\\.0\\.1|localhost|\\[::1])(:\\d{1,5})?", Pattern.CASE_INSENSITIVE);

  /// The page loads only its own files, and cannot turn a string into markup or code.
  private static final String CONTENT_SECURITY_POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
          + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
          + " require-trusted-types-for 'script'; trusted-types default";

  private final String token;

  /// Creates a guard with a new random token.
  RequestGuard() {
    byte[] random = new byte[TOKEN_BYTES];
    new SecureRandom().nextBytes(random);
    token = HexFormat.of().formatHex(random);
  }

  String token() {
    return token;
  }

  /// Returns whether the request is addressed to loopback, and does not come from another origin.
  static boolean isLocal(HttpHeaders request) {
    List<String> hosts = request.getAll(HttpHeaderNames.HOST);
    return hosts.size() == 1
        && LOOPBACK.matcher(hosts.getFirst()).matches()
        && request.getAll(HttpHeaderNames.ORIGIN).stream()
            .allMatch(("http://" + hosts.getFirst())::equalsIgnoreCase);
  }

  /// Returns whether the request has the token. The comparison takes constant time.
  boolean hasToken(HttpHeaders request) {
    return MessageDigest.isEqual(
        ("Bearer " + token).getBytes(StandardCharsets.UTF_8),
        request.get(HttpHeaderNames.AUTHORIZATION, "").getBytes(StandardCharsets.UTF_8));
  }

  /// Adds the headers that every response has.
  static void protect(HttpHeaders response) {
    response
        .set(HttpHeaderNames.CONTENT_SECURITY_POLICY, CONTENT_SECURITY_POLICY)
        .set(HttpHeaderNames.CACHE_CONTROL, "no-store")
        .set("referrer-policy", "no-referrer")
        .set("x-content-type-options", "nosniff")
        .set("cross-origin-opener-policy", "same-origin")
        .set("cross-origin-resource-policy", "same-origin");
  }
}
