package dev.etcdj.server.autojoin;

import dev.etcdj.server.config.AutoJoinConfig;
import dev.etcdj.server.config.ClusterConfig;
import dev.etcdj.server.transport.http.SizeUrl;
import java.io.IOException;
import java.net.URI;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reads the wanted size on a virtual thread, and logs each change of the outcome. Each caller has
/// at most one read in progress.
final class WantedSizeReader implements WantedSize {
  private static final Logger LOG = LoggerFactory.getLogger(WantedSizeReader.class);

  private final SizeUrl source;
  private final URI url;
  private final AtomicReference<String> lastOutcome = new AtomicReference<>("");

  private WantedSizeReader(SizeUrl source, URI url) {
    this.source = source;
    this.url = url;
  }

  static WantedSize of(ClusterConfig cluster) {
    AutoJoinConfig config = cluster.autoJoin();
    URI url = config.sizeUrl();
    return url == null
        ? result -> result.accept(cluster.initialMembers().size())
        : new WantedSizeReader(
            new SizeUrl(url, config.sizeCredentials(), InstantSource.system()), url);
  }

  @Override
  public void read(IntConsumer result) {
    Thread.ofVirtual().name("auto-join-size").start(() -> result.accept(readNow()));
  }

  private int readNow() {
    try {
      int size = source.read();
      if (isNews(Integer.toString(size))) {
        LOG.atInfo().addKeyValue("size", size).log("auto-join: read the wanted size");
      }
      return size;
    } catch (IOException | RuntimeException e) {
      if (isNews(e.toString())) {
        LOG.atWarn()
            .addKeyValue("url", url)
            .addKeyValue("error", e.toString())
            .log("auto-join: cannot read the wanted size");
      }
      return UNKNOWN;
    }
  }

  private boolean isNews(String outcome) {
    return !outcome.equals(lastOutcome.getAndSet(outcome));
  }
}
