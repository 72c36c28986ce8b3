package dev.etcdj.server.observability.traffic;

import dev.etcdj.proto.check.OwnedBy;

/// Chooses the requests of one event loop that are counted, so that the cost of counting does not
/// grow with the load.
///
/// The first [#EXACT_PER_SECOND] requests of a second are all chosen. Then the probability halves
/// after every [#SAMPLES_PER_STEP] samples. A sample's weight is the inverse of its probability, so
/// the expected sum of the weights is the number of requests.
@OwnedBy("event-loop")
final class RequestSampler {
  static final int EXACT_PER_SECOND = 1000;
  private static final int SAMPLES_PER_STEP = 128;
  private static final long SECOND_NANOS = 1_000_000_000L;

  private long second = Long.MIN_VALUE;
  private int weight;
  private int samplesLeft;

  /// The state of a xorshift generator. A fixed stride would miss clients that take turns.
  private long random = 0x9e3779b97f4a7c15L;

  /// Returns the weight of the next request, or 0 if it is not counted.
  int next(long nowNanos) {
    if (nowNanos / SECOND_NANOS != second) {
      second = nowNanos / SECOND_NANOS;
      weight = 1;
      samplesLeft = EXACT_PER_SECOND;
    }
    random ^= random << 13;
    random ^= random >>> 7;
    random ^= random << 17;
    int chosen = weight;
    if (((random >>> 24) & (chosen - 1)) != 0) {
      return 0;
    }
    if (--samplesLeft == 0) {
      weight *= 2;
      samplesLeft = SAMPLES_PER_STEP;
    }
    return chosen;
  }

  /// Whether requests are being skipped.
  boolean skips() {
    return weight > 1;
  }
}
