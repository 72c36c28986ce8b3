package dev.etcdj.server.durable.convert;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs a line for each tenth of a store that was copied. A small store gets fewer lines.
final class ConversionProgress {
  private static final Logger LOG = LoggerFactory.getLogger(ConversionProgress.class);
  private static final long MIN_STEP_BYTES = 8 << 20;

  private final long totalBytes;
  private final long stepBytes;
  private long copiedBytes;
  private long loggedBytes;

  ConversionProgress(long totalBytes) {
    this.totalBytes = totalBytes;
    this.stepBytes = Math.max(MIN_STEP_BYTES, totalBytes / 10);
  }

  void copied(long bytes) {
    copiedBytes += bytes;
    if (copiedBytes - loggedBytes >= stepBytes) {
      loggedBytes += stepBytes;
      LOG.atInfo()
          .addKeyValue("percent", Math.min(100, 100 * copiedBytes / totalBytes))
          .addKeyValue("copied-bytes", copiedBytes)
          .addKeyValue("total-bytes", totalBytes)
          .log("conversion progress");
    }
  }
}
