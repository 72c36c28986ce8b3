package dev.etcdj.server.transport.tcpproxy;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Chooses the target of each new connection, and remembers which targets have failed.
/// Thread-safe.
final class ProxyTargets {
  /// A target of weight 0 gets a hundredth of the connections of a target of weight 1.
  private static final long WEIGHT_SCALE = 100;

  private final List<ProxyTarget> all;

  @GuardedBy("this")
  private final Set<ProxyTarget> inactive = new HashSet<>();

  /// The state of a smooth weighted round robin: the target with the most credit is next.
  @GuardedBy("this")
  private final Map<ProxyTarget, Long> credit = new HashMap<>();

  ProxyTargets(List<ProxyTarget> targets) {
    this.all = targets.stream().distinct().toList();
  }

  /// The next target that is not in `tried`. Inactive targets come last: after a rolling restart
  /// all of them may be inactive, although all are serving.
  synchronized Optional<ProxyTarget> next(Set<ProxyTarget> tried) {
    List<ProxyTarget> untried = all.stream().filter(target -> !tried.contains(target)).toList();
    Set<ProxyTarget> failed = inactive;
    List<ProxyTarget> active = untried.stream().filter(t -> !failed.contains(t)).toList();
    List<ProxyTarget> candidates = active.isEmpty() ? untried : active;
    int priority = candidates.stream().mapToInt(ProxyTarget::priority).min().orElse(0);
    ProxyTarget chosen = null;
    long most = Long.MIN_VALUE;
    long total = 0;
    for (ProxyTarget target : candidates) {
      if (target.priority() == priority) {
        long weight = Math.max(1, target.weight() * WEIGHT_SCALE);
        long own = credit.merge(target, weight, Long::sum);
        total += weight;
        if (own > most) {
          most = own;
          chosen = target;
        }
      }
    }
    if (chosen != null) {
      credit.put(chosen, most - total);
    }
    return Optional.ofNullable(chosen);
  }

  /// @return whether the target was active
  synchronized boolean deactivate(ProxyTarget target) {
    return inactive.add(target);
  }

  /// @return whether the target was inactive
  synchronized boolean activate(ProxyTarget target) {
    return inactive.remove(target);
  }

  synchronized List<ProxyTarget> inactive() {
    return List.copyOf(inactive);
  }
}
