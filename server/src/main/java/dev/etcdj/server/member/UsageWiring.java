package dev.etcdj.server.member;

import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.mvcc.StoreUsage;
import dev.etcdj.server.admission.quota.PrefixQuotas;
import dev.etcdj.server.api.service.inspect.InspectOperations;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.observability.metrics.Metrics;
import dev.etcdj.server.observability.usage.UsageReports;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Connects the store's usage to the `Inspect` service and to the quotas.
final class UsageWiring {
  private UsageWiring() {}

  /// @return null without a quota file; else it has to be started before clients are served
  static @Nullable QuotaFileWatcher connect(
      ServerConfig config,
      ReplicatedState state,
      InspectOperations inspect,
      PrefixQuotas quotas,
      Metrics metrics,
      SlowWork slowWork) {
    // A leader's snapshot replaces the store, so it is looked up each time.
    Supplier<StoreUsage> store = () -> state.kv().usage();
    inspect.usage.connect(
        slowWork.reportScans(), request -> UsageReports.usage(store.get(), request));
    inspect.quotas.connect(slowWork.reports(), _ -> UsageReports.quotas(quotas));
    Path file = config.limits().prefixQuotaFile();
    if (file == null) {
      return null;
    }
    QuotaFileWatcher watcher = new QuotaFileWatcher(file, quotas);
    metrics.add(watcher.metrics());
    return watcher;
  }
}
