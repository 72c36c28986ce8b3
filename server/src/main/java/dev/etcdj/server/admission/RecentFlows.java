package dev.etcdj.server.admission;

import java.util.ArrayDeque;
import java.util.Queue;

/// Finds the flow whose recent writes cost the most, from a bounded sample. Not thread-safe.
final class RecentFlows {
  private static final int SAMPLES = 256;

  private final long costPerSample;
  private final FairQueue<Flow> byFlow = new FairQueue<>();
  private final Queue<FairQueue<Flow>.Entry> byAge = new ArrayDeque<>();
  private long unsampledCost;

  /// @param cost the sample covers the latest writes of this total cost
  RecentFlows(long cost) {
    this.costPerSample = Math.max(1, cost / SAMPLES);
  }

  void add(Flow flow, long cost) {
    for (unsampledCost += cost; unsampledCost >= costPerSample; unsampledCost -= costPerSample) {
      byAge.add(byFlow.add(flow, flow));
    }
    keep(SAMPLES);
  }

  /// Takes the busiest sibling at each level of the tree.
  Flow busiestOr(Flow withoutSamples) {
    return byAge.isEmpty() ? withoutSamples : byFlow.lastOfLongest().item();
  }

  void clear() {
    keep(0);
  }

  private void keep(int samples) {
    while (byAge.size() > samples) {
      byAge.remove().close();
    }
  }
}
