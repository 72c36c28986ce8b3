package dev.etcdj.etcdctl.top;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.etcdctl.top.PrefixCounts.PrefixCount;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: the hottest prefixes are found, however many others there are.
class PrefixCountsTest {
  private final PrefixCounts counts = new PrefixCounts(2);

  @Test
  void keysAreGroupedByTheirFirstParts() {
    for (String key : List.of("/r/pods/a/1", "/r/pods/b", "/r/pods/", "job/1", "job/2", "flag")) {
      counts.add(copyFromUtf8(key));
    }
    assertEquals(
        List.of(
            new PrefixCount(copyFromUtf8("/r/pods/"), 3),
            new PrefixCount(copyFromUtf8("job/"), 2),
            new PrefixCount(copyFromUtf8("flag"), 1)),
        counts.takeHottest(10));
    assertEquals(List.of(), counts.takeHottest(10));
  }

  @Test
  void aHotOneThatComesLateIsFoundAmongTooMany() {
    for (int i = 0; i < 20 * PrefixCounts.MAX_PREFIXES; i++) {
      boolean hot = i >= 10 * PrefixCounts.MAX_PREFIXES && i % 10 == 0;
      counts.add(copyFromUtf8((hot ? "hot/" : "cold") + i));
    }
    PrefixCount first = counts.takeHottest(10).getFirst();
    assertEquals(copyFromUtf8("hot/"), first.prefix());
    assertTrue(first.changes() >= 980 && first.changes() < 1_000, first::toString);
  }
}
