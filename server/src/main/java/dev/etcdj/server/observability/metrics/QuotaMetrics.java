package dev.etcdj.server.observability.metrics;

import dev.etcdj.server.admission.quota.PrefixQuotas.Use;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/// The metrics of a member with a quota file. A limit has series for as long as the file has it.
///
/// @param uses asked at each scrape
/// @param failedReloads how often the file has become unusable
/// @param isFileValid false while the member keeps the limits of an earlier file
public record QuotaMetrics(
    Supplier<List<Use>> uses, LongSupplier failedReloads, BooleanSupplier isFileValid) {

  void addTo(Registry registry) {
    add(
        registry,
        "etcdj_quota_limit",
        Registry.GAUGE,
        "The limit of a prefix, in the unit of its resource.",
        use -> use.limit().amount());
    add(
        registry,
        "etcdj_quota_used",
        Registry.GAUGE,
        "How much of that limit is used. A rate is this member's average over about 5 s,"
            + " and at least the limit while there is debt.",
        Use::used);
    add(
        registry,
        "etcdj_quota_exceeded_total",
        Registry.COUNTER,
        "Writes that the limit has refused, or would have refused if its mode is observe.",
        Use::exceededTotal);
    add(
        registry,
        "etcdj_quota_debt_bytes",
        Registry.GAUGE,
        "What writes larger than one second of a rate have taken ahead of it; 0 for other limits.",
        Use::debtBytes);
    registry
        .counter("etcdj_quota_file_failures_total", "Reloads of the quota file that have failed.")
        .bind(failedReloads);
    registry
        .gauge(
            "etcdj_quota_file_valid",
            "0 while the quota file cannot be used, so that earlier limits stay in force.")
        .bind(() -> isFileValid.getAsBoolean() ? 1 : 0);
  }

  private void add(
      Registry registry, String name, String type, String help, ToLongFunction<Use> value) {
    registry.table(name, type, help, () -> rows(value), "prefix", "resource", "mode");
  }

  private Map<List<String>, Long> rows(ToLongFunction<Use> value) {
    Map<List<String>, Long> rows = new HashMap<>();
    for (Use use : uses.get()) {
      var limit = use.limit();
      rows.put(
          List.of(limit.prefix().toStringUtf8(), limit.resource().label(), limit.mode()),
          value.applyAsLong(use));
    }
    return rows;
  }
}
