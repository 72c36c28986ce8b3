package dev.etcdj.server.transport.peer;

import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/// Decides in which order the URLs of a member are tried. Thread-safe.
///
/// A URL with an open Raft stream comes first: the member has confirmed its ID there, and sends
/// heartbeats. The URL that failed last comes last.
final class UrlOrder {
  /// Beyond this number, the oldest failure is forgotten.
  private static final int MAX_FAILED = 64;

  /// One element for each open stream.
  private final List<URI> streams = new ArrayList<>();

  /// The oldest failure is first.
  private final List<URI> failed = new ArrayList<>();

  synchronized List<URI> sort(List<URI> urls) {
    if (urls.size() == 1) {
      return urls;
    }
    Comparator<URI> streamsFirst = Comparator.comparing(url -> !streams.contains(url));
    return urls.stream().sorted(streamsFirst.thenComparingInt(failed::indexOf)).toList();
  }

  /// Returns the first of `urls` that has not failed, or else the one with the oldest failure.
  synchronized URI leastRecentlyFailed(List<URI> urls) {
    return Collections.min(urls, Comparator.comparingInt(failed::indexOf));
  }

  synchronized void failed(URI url) {
    failed.remove(url);
    failed.add(url);
    if (failed.size() > MAX_FAILED) {
      failed.removeFirst();
    }
  }

  synchronized void streamOpened(URI url) {
    streams.add(url);
  }

  synchronized void streamClosed(URI url) {
    streams.remove(url);
  }
}
