package dev.etcdj.etcdctl.inspect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.Map;
import org.junit.jupiter.api.Test;

/// Guarantee: what a page in Prometheus' text format says is read, and what is not in the format
/// does no harm.
class MetricsPageTest {
  private static final MetricsPage PAGE =
      MetricsPage.parse(
          """
          # HELP watchers How many.
          # TYPE watchers gauge
          watchers 12
          process_memory_bytes 1.5e+07 1395066363000
          calls_total{method="Put",text="a \\"b\\", {c}\\\\ \\n",} 3
          calls_total { method = "Put" } 4
          calls_total{method="Range"} 5
          took_bucket{stage="apply",le="0.1"} 2
          took_bucket{stage="apply",le="+Inf"} 3
          took_bucket{stage="queue",le="+Inf"} 8
          took_bucket{stage="apply"} 9
          <html>
          watchers twelve
          calls_total{method="Range
          """);

  @Test
  void readsValuesAndLabels() {
    assertEquals(12, PAGE.whole("watchers"));
    assertEquals(15_000_000, PAGE.whole("process_memory_bytes"));
    assertNull(PAGE.whole("missing"));
    assertEquals(Map.of("Put", 7.0, "Range", 5.0), PAGE.sums("calls_total", "method"));
    assertEquals(
        "a \"b\", {c}\\ \n", PAGE.series().get("calls_total").getFirst().labels().get("text"));
  }

  @Test
  void readsTheBucketsWithTheAskedLabels() {
    assertEquals(
        Map.of(0.1, 2.0, Double.POSITIVE_INFINITY, 3.0),
        PAGE.buckets("took", Map.of("stage", "apply")).counts());
    assertEquals(0, PAGE.buckets("missing", Map.of()).total());
  }
}
