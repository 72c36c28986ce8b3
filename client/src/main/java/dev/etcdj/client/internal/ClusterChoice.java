package dev.etcdj.client.internal;

import io.grpc.Attributes;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Chooses one cluster among those that the addresses lead to. It is the first that responds, until
/// that one is gone.
///
/// Thread: gRPC's synchronization context, except for [#served].
final class ClusterChoice {
  /// Holds the ID of the chosen cluster, or 0. It outlives the balancer of a channel that is idle.
  static final Attributes.Key<AtomicLong> CHOSEN = Attributes.Key.create("chosen-cluster");

  /// A cluster that is unreachable or without a leader for this long counts as gone.
  static final long GONE_NANOS = TimeUnit.SECONDS.toNanos(15);

  /// What is known of the cluster behind one address.
  enum State {
    /// The address has no connection, or its first probe is running.
    UNKNOWN,
    /// The probe has failed, as it does on a learner, and will be repeated.
    PROBE_FAILED,
    /// The probe has succeeded, or none is needed.
    KNOWN
  }

  /// @param clusterId from the last probe that succeeded, also on an earlier connection; 0 if there
  ///     is none
  record Address(State state, long clusterId) {}

  private final AtomicLong chosen;
  private @Nullable Long unreachableSinceNanos;

  /// When the chosen cluster began to refuse all calls. Calls reset it on any thread.
  private volatile @Nullable Long refusingSinceNanos;

  private long lastRefusalNanos;

  ClusterChoice(AtomicLong chosen) {
    this.chosen = chosen;
  }

  long clusterId() {
    return chosen.get();
  }

  /// A member has responded to a call that needs a leader.
  void served() {
    if (refusingSinceNanos != null) {
      refusingSinceNanos = null;
    }
  }

  /// A member has refused a call because it has no leader or cannot serve.
  void refused(long now) {
    // Nothing is known about a long time without calls.
    if (refusingSinceNanos == null || now - lastRefusalNanos > GONE_NANOS) {
      refusingSinceNanos = now;
    }
    lastRefusalNanos = now;
  }

  /// Moves to another cluster if the chosen one is gone.
  void update(List<Address> addresses, long now) {
    if (addresses.stream().anyMatch(this::isChosen)) {
      unreachableSinceNanos = null;
    } else if (unreachableSinceNanos == null) {
      unreachableSinceNanos = now;
    }
    Address other = addresses.stream().filter(this::isOther).findFirst().orElse(null);
    if (other != null && (chosen.get() == 0 || isGone(addresses, now))) {
      chosen.set(other.clusterId);
      unreachableSinceNanos = null;
      refusingSinceNanos = null;
    }
  }

  private boolean isGone(List<Address> addresses, long now) {
    Long refusing = refusingSinceNanos;
    return addresses.stream().allMatch(one -> one.clusterId != 0 && one.clusterId != chosen.get())
        || (unreachableSinceNanos != null && now - unreachableSinceNanos >= GONE_NANOS)
        || (refusing != null
            && lastRefusalNanos - refusing >= GONE_NANOS
            && now - lastRefusalNanos < GONE_NANOS);
  }

  /// Returns whether calls may go to `address`, which is one of `all`.
  boolean allows(Address address, List<Address> all) {
    return isChosen(address)
        || (address.state == State.PROBE_FAILED
            && all.stream().noneMatch(one -> one.state == State.KNOWN));
  }

  private boolean isChosen(Address address) {
    return address.state == State.KNOWN && !isOther(address);
  }

  boolean isOther(Address address) {
    return address.state == State.KNOWN
        && address.clusterId != 0
        && address.clusterId != chosen.get();
  }
}
