package dev.etcdj.server.member;

import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.mvcc.StoreUsage;
import dev.etcdj.server.admission.quota.PrefixQuotas;
import dev.etcdj.server.admission.quota.QuotaFileWatcher;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.observability.metrics.Metrics;
import dev.etcdj.server.observability.metrics.QuotaMetrics;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Wires the store's usage by prefix, and the quotas that limit it.
final class UsageWiring implements AutoCloseable {
  // A leader's snapshot replaces the store, so it is looked up each time.
  final Supplier<StoreUsage> store;
  final PrefixQuotas quotas;

  // Null without a quota file.
  private final @Nullable QuotaFileWatcher watcher;

  UsageWiring(MemberContext context, ReplicatedState state, Metrics metrics) {
    this.store = () -> state.kv().usage();
    this.quotas = new PrefixQuotas(store, context.nanoClock());
    Path file = context.config().limits().prefixQuotaFile();
    this.watcher = file == null ? null : new QuotaFileWatcher(file, quotas);
    if (watcher != null) {
      metrics.add(new QuotaMetrics(quotas::uses, watcher::failures, watcher::isFileUsable));
    }
  }

  /// Returns null without a quota file, so that requests skip the check.
  @Nullable PrefixQuotas quotasToEnforce() {
    return watcher == null ? null : quotas;
  }

  /// Call it before clients are served.
  ///
  /// @throws StartException if the quota file cannot be used
  void start() throws StartException {
    if (watcher != null) {
      watcher.start();
    }
  }

  @Override
  public void close() {
    if (watcher != null) {
      watcher.close();
    }
  }
}
