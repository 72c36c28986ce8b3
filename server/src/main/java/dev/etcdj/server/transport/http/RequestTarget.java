package dev.etcdj.server.transport.http;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Reads the target of a request line as Go's HTTP server does (RFC 9112 §3.2).
final class RequestTarget {
  private static final Pattern ABSOLUTE_FORM =
      Pattern.compile("(?i)https?://(?:[^/?@]*@)?([^/?]*)(.*)");

  private RequestTarget() {}

  /// Turns `http://host/path`, which proxies pass on, into `/path` and a Host header.
  static void toOriginForm(HttpRequest head) {
    if (head.uri().startsWith("/")) {
      return;
    }
    Matcher absolute = ABSOLUTE_FORM.matcher(head.uri());
    if (absolute.matches()) {
      String rest = absolute.group(2);
      head.headers().set(HttpHeaderNames.HOST, absolute.group(1));
      head.setUri(rest.startsWith("/") ? rest : "/" + rest);
    }
  }

  /// Redirects a path with empty or dot segments to its clean form, and the root of a subtree to
  /// the path with the final slash. A client whose endpoint ends in a slash sends `//v3/kv/put`.
  /// A path with a malformed escape gets status 400, so that every route can decode its path.
  ///
  /// @return null when the path can be routed
  static @Nullable HttpReply refusalOrRedirect(HttpRequest head, Router router) {
    String target = head.uri();
    if (!target.startsWith("/")) {
      return null;
    }
    int mark = target.indexOf('?');
    String path = mark < 0 ? target : target.substring(0, mark);
    if (hasMalformedEscape(path)) {
      return HttpReply.error(400, "400 Bad Request").closing();
    }
    String clean = clean(path);
    if (router.isSubtreeRoot(clean)) {
      clean += "/";
    }
    if (clean.equals(path)) {
      return null;
    }
    String location = escape(clean + target.substring(path.length()));
    if (!head.method().equals(HttpMethod.GET)) {
      return HttpReply.empty(307).with("Location", location);
    }
    String page = "<a href=\"" + location.replace("&", "&amp;") + "\">Temporary Redirect</a>.\n\n";
    return HttpReply.of(307, "text/html; charset=utf-8", page.getBytes(StandardCharsets.US_ASCII))
        .with("Location", location);
  }

  private static boolean hasMalformedEscape(String path) {
    try {
      var _ = QueryStringDecoder.decodeComponent(path);
      return false;
    } catch (IllegalArgumentException malformed) {
      return true;
    }
  }

  private static String clean(String path) {
    if (!path.contains("//") && !path.contains("/.")) {
      return path;
    }
    Deque<String> segments = new ArrayDeque<>();
    for (String segment : path.split("/")) {
      if (segment.equals("..")) {
        segments.pollLast();
      } else if (!segment.isEmpty() && !segment.equals(".")) {
        segments.add(segment);
      }
    }
    return "/"
        + String.join("/", segments)
        + (path.endsWith("/") && !segments.isEmpty() ? "/" : "");
  }

  /// A browser reads a backslash as a slash, so that `/\host` would lead to another host.
  private static String escape(String target) {
    StringBuilder escaped = new StringBuilder();
    for (byte next : target.getBytes(StandardCharsets.ISO_8859_1)) {
      if (next <= ' ' || next == 0x7f || "\\\"'<>".indexOf(next) >= 0) {
        escaped.append("%%%02X".formatted(next));
      } else {
        escaped.append((char) next);
      }
    }
    return escaped.toString();
  }
}
