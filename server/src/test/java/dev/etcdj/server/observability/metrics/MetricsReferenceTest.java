package dev.etcdj.server.observability.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/// Guarantee: `docs/metrics.md` lists every metric that a member registers on Linux.
/// `-Drewrite=true` writes the page again.
@EnabledOnOs(OS.LINUX)
class MetricsReferenceTest {
  private static final Path PAGE = Path.of("../docs/metrics.md");

  private static final String HEAD =
      """
      # Metrics

      <!-- Written by MetricsReferenceTest from the registry in server/metrics. -->

      What `/metrics` exports; [Monitoring](operating/monitoring.md) says how to use it.

      - `etcdj_*` are this server's own. The others have etcd's names and descriptions; see
        [divergence.md](divergence.md#metrics) for those that measure something else here.
      - A metric with labels appears with its first sample.
      - `grpc_server_handling_seconds` needs `--metrics=extensive`.
      - `etcdj_backup_*` need `--backup-url`.
      - etcd's `etcd_grpc_proxy_*` and `etcd_debugging_store_*` are absent: there is no proxy or v2 store.
      - Micrometer's `jvm_*` for memory, threads and garbage collection are exported, too. They
        depend on the JVM and are not listed.
      """;

  @Test
  void thePageIsUpToDate() throws IOException {
    Metrics.About about = new Metrics.About(1, "", "", () -> "", Map.of(), true);
    try (Metrics metrics = new Metrics(about, () -> 0)) {
      metrics.add(new BackupMetrics(() -> null, () -> false, () -> 0, () -> 0, () -> 0, () -> 0));
      metrics.add(new QuotaMetrics(List::of, () -> 0, () -> true));
      String page = page(metrics.families());
      if (Boolean.getBoolean("rewrite")) {
        Files.writeString(PAGE, page);
      }
      assertEquals(page, Files.readString(PAGE), "-Drewrite=true updates " + PAGE);
    }
  }

  private static String page(List<Registry.Family> families) {
    Map<String, String> rowsByPrefix = new TreeMap<>();
    for (Registry.Family family : families) {
      String prefix = family.name().replaceFirst("^((etcd_)?[a-z]+_).*", "$1");
      rowsByPrefix.merge(prefix, row(family), String::concat);
    }
    StringBuilder page = new StringBuilder(HEAD);
    rowsByPrefix.forEach(
        (prefix, rows) -> {
          page.append("\n## `").append(prefix).append("*`\n\n");
          page.append("| name | type | labels | meaning |\n|---|---|---|---|\n").append(rows);
        });
    return page.toString();
  }

  private static String row(Registry.Family family) {
    String labels =
        family.labelNames().stream().map("`%s`"::formatted).collect(Collectors.joining(", "));
    return "| `%s` | %s | %s | %s |\n"
        .formatted(family.name(), family.type(), labels, family.help());
  }
}
