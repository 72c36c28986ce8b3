package dev.etcdj.server.config.hosts;

import dev.etcdj.server.config.Urls;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Compares peer URLs of which one side may name a host and the other its address.
///
/// A pod's name often appears in DNS some seconds after the pod has started. Like etcd, this waits
/// for names that do not resolve, 30 s for all comparisons of one instance together. One thread.
public final class UrlComparison {
  private static final Logger LOG = LoggerFactory.getLogger(UrlComparison.class);
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final Duration PAUSE = Duration.ofSeconds(1);

  private final Retries retries = new Retries(LIMIT, PAUSE);

  /// The position of the first candidate that means the same addresses as `urls`; -1 without one.
  /// Blocks for the lookups, which are needed only when no candidate has the same text.
  ///
  /// @throws UnknownHostException when none matches and a name has not resolved in time
  public int indexOf(List<String> urls, List<List<String>> candidates) throws UnknownHostException {
    int same = candidates.stream().map(Set::copyOf).toList().indexOf(Set.copyOf(urls));
    if (same >= 0) {
      return same;
    }
    while (true) {
      try {
        return indexByAddress(urls, candidates);
      } catch (UnknownHostException unresolved) {
        LOG.atWarn()
            .addKeyValue("retry-interval", PAUSE)
            .addKeyValue("error", unresolved.getMessage())
            .log("failed to resolve URL Host");
        if (!retries.awaitNext()) {
          throw unresolved;
        }
      }
    }
  }

  /// A candidate that does not resolve is no reason to wait if another one matches.
  private static int indexByAddress(List<String> urls, List<List<String>> candidates)
      throws UnknownHostException {
    @Nullable UnknownHostException unresolved = null;
    for (int i = 0; i < candidates.size(); i++) {
      List<String> candidate = candidates.get(i);
      try {
        if (candidate.size() == urls.size() && resolve(urls).equals(resolve(candidate))) {
          return i;
        }
      } catch (UnknownHostException e) {
        unresolved = e;
      }
    }
    if (unresolved != null) {
      throw unresolved;
    }
    return -1;
  }

  private static Set<String> resolve(List<String> urls) throws UnknownHostException {
    Set<String> resolved = new HashSet<>();
    for (String text : urls) {
      URI url = URI.create(text);
      resolved.add(url.getScheme().startsWith("http") ? withAddress(url) : text);
    }
    return resolved;
  }

  private static String withAddress(URI url) throws UnknownHostException {
    String host = Urls.host(url);
    try {
      String address = InetAddress.getByName(host).getHostAddress();
      return url.getScheme() + "://" + address + ":" + Urls.port(url, 0);
    } catch (UnknownHostException e) {
      throw new UnknownHostException(
          "failed to resolve \"%s\" (lookup %s: no such host)".formatted(url, host));
    }
  }
}
