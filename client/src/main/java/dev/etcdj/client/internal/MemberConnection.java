package dev.etcdj.client.internal;

import io.grpc.ConnectivityState;
import io.grpc.ConnectivityStateInfo;
import io.grpc.EquivalentAddressGroup;
import io.grpc.LoadBalancer;
import io.grpc.Status;
import io.grpc.SynchronizationContext.ScheduledHandle;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Keeps a connection to one address, and remembers what the calls on it have shown.
///
/// The address may be that of a load balancer. So if its member keeps refusing calls, a second
/// connection is made, which may reach another member. It replaces the first only once it is up:
/// a Kubernetes Service accepts no connection while the whole cluster has no leader. The same
/// happens if a handshake gets no response, as from a member that waits for its quorum.
///
/// Thread: gRPC's synchronization context. Calls report from any thread.
final class MemberConnection {
  /// This is longer than the default pings take to close a silent connection.
  private static final long AVOID_NANOS = TimeUnit.SECONDS.toNanos(20);

  /// A member refuses calls for less than this in an ordinary election.
  private static final long REPLACE_AFTER_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /// Limits the handshakes that a cluster without a quorum gets from each client.
  private static final long REPLACE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final long SILENT_HANDSHAKE_SECONDS = 5;
  private static final long PROBE_PAUSE_SECONDS = 1;

  private final LoadBalancer.Helper channel;
  private final EquivalentAddressGroup address;
  private final MemberBalancer balancer;

  private LoadBalancer.Subchannel current;
  private boolean ready;
  private boolean closed;
  private ClusterChoice.State identity = ClusterChoice.State.UNKNOWN;
  private long clusterId;

  /// Counts the changes of the connection, so that a late result of a probe is ignored.
  private int generation;

  /// Why the last attempt to connect failed; OK if none has since the last connection.
  private Status failure = Status.OK;

  private LoadBalancer.@Nullable Subchannel replacement;
  private @Nullable ScheduledHandle handshakeCheck;
  private long nextReplacementNanos = System.nanoTime();

  /// The threads that end calls write it, and pickers read it.
  private volatile long failedNanos = System.nanoTime() - 2 * AVOID_NANOS;

  /// When the member began to refuse calls; null while it serves. Calls reset it on any thread.
  private volatile @Nullable Long refusingSinceNanos;

  MemberConnection(
      LoadBalancer.Helper channel, EquivalentAddressGroup address, MemberBalancer balancer) {
    this.channel = channel;
    this.address = address;
    this.balancer = balancer;
    this.current = connect();
  }

  private LoadBalancer.Subchannel connect() {
    LoadBalancer.Subchannel subchannel =
        channel.createSubchannel(
            LoadBalancer.CreateSubchannelArgs.newBuilder().setAddresses(address).build());
    subchannel.start(state -> changed(subchannel, state));
    subchannel.requestConnection();
    return subchannel;
  }

  private void changed(LoadBalancer.Subchannel subchannel, ConnectivityStateInfo info) {
    ConnectivityState state = info.getState();
    if (closed || state == ConnectivityState.SHUTDOWN) {
      return;
    }
    if (state == ConnectivityState.CONNECTING) {
      if (subchannel.equals(current)) {
        scheduleHandshakeCheck();
      }
      return;
    }
    if (subchannel.equals(replacement)) {
      replacement = null;
      nextReplacementNanos = System.nanoTime() + REPLACE_INTERVAL_NANOS;
      if (state == ConnectivityState.READY) {
        current.shutdown(); // Its calls and streams go on until they end.
        current = subchannel;
      } else {
        subchannel.shutdown();
      }
    }
    if (!subchannel.equals(current)) {
      return;
    }
    cancelHandshakeCheck();
    dropReplacement();
    ready = state == ConnectivityState.READY;
    failure = info.getStatus();
    refusingSinceNanos = null;
    if (!ready) {
      channel.refreshNameResolution();
      subchannel.requestConnection();
    }
    identify();
    balancer.update();
  }

  private void scheduleHandshakeCheck() {
    cancelHandshakeCheck();
    handshakeCheck =
        channel
            .getSynchronizationContext()
            .schedule(
                () -> {
                  dropReplacement();
                  replacement = connect();
                  scheduleHandshakeCheck();
                },
                SILENT_HANDSHAKE_SECONDS,
                TimeUnit.SECONDS,
                channel.getScheduledExecutorService());
  }

  private void cancelHandshakeCheck() {
    if (handshakeCheck != null) {
      handshakeCheck.cancel();
      handshakeCheck = null;
    }
  }

  /// Starts to find out which cluster the connection leads to, if the balancer needs that.
  void identify() {
    generation++;
    identity =
        ready && !balancer.needsClusterIds()
            ? ClusterChoice.State.KNOWN
            : ClusterChoice.State.UNKNOWN;
    if (ready && balancer.needsClusterIds()) {
      probe(generation);
    }
  }

  private void probe(int of) {
    if (of == generation) {
      var unused =
          ClusterProbe.send(current.asChannel())
              .whenCompleteAsync(
                  (id, error) -> probed(of, id), channel.getSynchronizationContext());
    }
  }

  /// @param id null if the probe has failed
  private void probed(int of, @Nullable Long id) {
    if (of != generation) {
      return;
    }
    if (id == null) {
      identity = ClusterChoice.State.PROBE_FAILED;
      channel
          .getSynchronizationContext()
          .schedule(
              () -> probe(of),
              PROBE_PAUSE_SECONDS,
              TimeUnit.SECONDS,
              channel.getScheduledExecutorService());
    } else {
      identity = ClusterChoice.State.KNOWN;
      clusterId = id;
    }
    balancer.update();
  }

  ClusterChoice.Address cluster() {
    return new ClusterChoice.Address(identity, clusterId);
  }

  MemberBalancer balancer() {
    return balancer;
  }

  Status failure() {
    return failure;
  }

  LoadBalancer.Subchannel subchannel() {
    return current;
  }

  void failed() {
    failedNanos = System.nanoTime();
  }

  void succeeded() {
    failedNanos = System.nanoTime() - 2 * AVOID_NANOS;
  }

  /// Returns how much longer calls should prefer other members.
  long avoidedNanos(long now) {
    return Math.max(0, failedNanos + AVOID_NANOS - now);
  }

  /// The member has responded to a call that needs a leader.
  void served() {
    balancer.served();
    if (refusingSinceNanos != null) {
      refusingSinceNanos = null;
    }
  }

  /// The member has refused a call because it has no leader or cannot serve.
  void refused() {
    channel
        .getSynchronizationContext()
        .execute(
            () -> {
              if (!closed) {
                replaceIfStillRefusing();
                balancer.refused();
              }
            });
  }

  private void replaceIfStillRefusing() {
    long now = System.nanoTime();
    Long since = refusingSinceNanos;
    if (since == null) {
      refusingSinceNanos = now;
    } else if (ready && now - since >= REPLACE_AFTER_NANOS && now - nextReplacementNanos >= 0) {
      dropReplacement();
      nextReplacementNanos = now + AVOID_NANOS; // A handshake that hangs is given up after this.
      replacement = connect();
    }
  }

  private void dropReplacement() {
    if (replacement != null) {
      replacement.shutdown();
      replacement = null;
    }
  }

  void close() {
    closed = true;
    generation++;
    cancelHandshakeCheck();
    current.shutdown();
    dropReplacement();
  }
}
