package dev.etcdj.server.transport.tcpproxy;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Guarantee: targets are chosen by priority and weight (RFC 2782), and inactive ones last.
class ProxyTargetsTest {
  private static final ProxyTarget A = new ProxyTarget("a", 1, 0, 3);
  private static final ProxyTarget B = new ProxyTarget("b", 1, 0, 1);
  private static final ProxyTarget SPARE = new ProxyTarget("spare", 1, 1, 0);

  private final ProxyTargets targets = new ProxyTargets(List.of(SPARE, A, B));

  @Test
  void theBestPrioritySharesConnectionsByWeight() {
    assertEquals(Map.of(A, 30L, B, 10L), choose(40));
  }

  @Test
  void theNextPriorityServesWhileTheBestIsInactive() {
    targets.deactivate(A);
    targets.deactivate(B);
    assertEquals(Map.of(SPARE, 4L), choose(4));
    targets.activate(B);
    assertEquals(Map.of(B, 4L), choose(4));
  }

  @Test
  void eachTargetIsTriedOnceEvenIfInactive() {
    targets.deactivate(A);
    assertEquals(Optional.of(A), targets.next(Set.of(B, SPARE)));
    assertEquals(Optional.empty(), targets.next(Set.of(A, B, SPARE)));
  }

  private Map<ProxyTarget, Long> choose(int times) {
    return Stream.generate(() -> targets.next(Set.of()).orElseThrow())
        .limit(times)
        .collect(groupingBy(target -> target, counting()));
  }
}
