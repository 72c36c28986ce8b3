package dev.etcdj.server.transport.peer;

import com.google.common.base.Ascii;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reports contact with a member of another cluster. After a recovery, it means that empty members
/// have formed a second cluster beside the recovered one, and that both may take writes.
/// Thread-safe.
final class ClusterMismatches {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterMismatches.class);
  private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int MAX_LOGGED_CHARS = 200;

  private final String localCluster;
  private final PeerMetrics metrics;
  private final LongSupplier nanoClock;
  private final AtomicLong nextLogNanos;

  ClusterMismatches(PeerIdentity identity, PeerMetrics metrics, LongSupplier nanoClock) {
    this.localCluster = identity.clusterHex();
    this.metrics = metrics;
    this.nanoClock = nanoClock;
    this.nextLogNanos = new AtomicLong(nanoClock.getAsLong());
  }

  /// Counts a request or response whose headers name another cluster, and logs one a minute.
  void check(HttpHeaders headers, String remoteUrls) {
    String remoteCluster = headers.get(PeerIdentity.CLUSTER_ID, localCluster);
    if (remoteCluster.equals(localCluster)) {
      return;
    }
    metrics.clusterMismatch();
    long now = nanoClock.getAsLong();
    long due = nextLogNanos.get();
    if (now - due >= 0 && nextLogNanos.compareAndSet(due, now + LOG_INTERVAL_NANOS)) {
      LOG.atError()
          .addKeyValue("local-member-cluster-id", localCluster)
          .addKeyValue(
              "remote-peer-cluster-id", Ascii.truncate(remoteCluster, MAX_LOGGED_CHARS, "..."))
          .addKeyValue("remote-peer-urls", Ascii.truncate(remoteUrls, MAX_LOGGED_CHARS, "..."))
          .addKeyValue(
              "remedy",
              "a second cluster runs beside this one, and both may take writes; stop the one that lacks your data")
          .log("request cluster ID mismatch");
    }
  }
}
