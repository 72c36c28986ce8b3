package dev.etcdj.server.admission.quota;

import dev.etcdj.core.agent.Poller;
import dev.etcdj.server.config.ConfigException;
import dev.etcdj.server.config.yaml.YamlDocument;
import dev.etcdj.server.durable.StartException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps the [PrefixQuotas] equal to `--prefix-quota-file`, and logs the limits that writes exceed.
/// It has a thread of its own, because a file or the log can block.
public final class QuotaFileWatcher implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(QuotaFileWatcher.class);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
  private static final int POLLS_PER_REPORT = 10;
  private static final int MAX_LOGGED_LIMITS = 20;

  private final Path path;
  private final PrefixQuotas quotas;
  private final Poller poller = new Poller("quota-file", POLL_INTERVAL, this::poll);
  private final AtomicLong failures = new AtomicLong();

  // Set before the thread starts; only that thread uses them afterwards.
  private List<QuotaFile.Limit> inForce = List.of();
  private @Nullable Object parsedVersion;
  private Map<Object, Long> reported = Map.of();
  private long polls;

  /// Why the file cannot be used; null if it can. Written by the thread, read at a scrape.
  private volatile @Nullable String error;

  public QuotaFileWatcher(Path path, PrefixQuotas quotas) {
    this.path = path;
    this.quotas = quotas;
  }

  /// @throws StartException if the file cannot be used
  public static QuotaFile read(Path path) throws StartException {
    try {
      return QuotaFile.read(path);
    } catch (ConfigException e) {
      throw new StartException(String.valueOf(e.getMessage()), e);
    }
  }

  /// How often a changed file could not be used.
  public long failures() {
    return failures.get();
  }

  public boolean isFileUsable() {
    return error == null;
  }

  /// Puts the file in force, and follows it from then on.
  ///
  /// @throws StartException if the file cannot be used
  public void start() throws StartException {
    apply(read(path));
    poller.start();
  }

  private Duration poll() {
    reload();
    if (++polls % POLLS_PER_REPORT == 0) {
      reportExceeded();
    }
    return POLL_INTERVAL;
  }

  private void reload() {
    Object version = YamlDocument.version(path);
    if (error == null && version != null && version.equals(parsedVersion)) {
      return;
    }
    parsedVersion = version;
    try {
      QuotaFile file = QuotaFile.read(path);
      if (error != null || !file.limits().equals(inForce)) {
        apply(file);
      }
    } catch (ConfigException e) {
      String cause = String.valueOf(e.getMessage());
      // Closing interrupts a read.
      if (!cause.equals(error) && !Thread.currentThread().isInterrupted()) {
        failures.incrementAndGet();
        error = cause;
        LOG.atWarn()
            .addKeyValue("error", cause)
            .log("cannot reload the quota file; the earlier limits stay in force");
      }
    }
  }

  private void apply(QuotaFile file) {
    quotas.setLimits(file.limits());
    reportRemoved(file);
    inForce = file.limits();
    error = null;
    LOG.atInfo()
        .addKeyValue("path", path)
        .addKeyValue("limits", file.limits().size())
        .log("applied the quota file");
  }

  /// A file that was cut between two entries is valid, so only the operator can tell.
  private void reportRemoved(QuotaFile file) {
    Map<Object, QuotaFile.Limit> removed = new LinkedHashMap<>();
    inForce.forEach(limit -> removed.put(limit.identity(), limit));
    file.limits().forEach(limit -> removed.remove(limit.identity()));
    if (!removed.isEmpty()) {
      List<String> names =
          removed.values().stream().limit(MAX_LOGGED_LIMITS).map(QuotaFileWatcher::name).toList();
      LOG.atWarn()
          .addKeyValue("path", path)
          .addKeyValue("count", removed.size())
          .addKeyValue("removed", String.join(", ", names))
          .log("the quota file has removed limits");
    }
  }

  private static String name(QuotaFile.Limit limit) {
    return "%s %s of \"%s\""
        .formatted(limit.mode(), limit.resource().label(), limit.prefix().toStringUtf8());
  }

  private void reportExceeded() {
    Map<Object, Long> totals = new HashMap<>();
    for (PrefixQuotas.Use use : quotas.uses()) {
      QuotaFile.Limit limit = use.limit();
      totals.put(limit.identity(), use.exceededTotal());
      long writes = use.exceededTotal() - reported.getOrDefault(limit.identity(), 0L);
      if (writes > 0) {
        LOG.atWarn()
            .addKeyValue("prefix", limit.prefix().toStringUtf8())
            .addKeyValue("resource", limit.resource().label())
            .addKeyValue("mode", limit.mode())
            .addKeyValue("limit", limit.amount())
            .addKeyValue("used", use.used())
            .addKeyValue("writes", writes)
            .log("writes exceeded a prefix quota");
      }
    }
    reported = totals;
  }

  @Override
  public void close() {
    poller.close();
  }
}
