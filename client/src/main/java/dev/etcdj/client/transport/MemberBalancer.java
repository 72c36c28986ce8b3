package dev.etcdj.client.transport;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.ConnectivityState;
import io.grpc.LoadBalancer;
import io.grpc.LoadBalancerProvider;
import io.grpc.LoadBalancerRegistry;
import io.grpc.util.ForwardingLoadBalancerHelper;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;

/// gRPC's round-robin balancer, except that it skips members that have failed a call recently. If
/// all connected members have, it picks the one whose failure is the oldest.
///
/// Thread: gRPC's synchronization context; pickers run on any thread.
final class MemberBalancer extends ForwardingLoadBalancerHelper {
  /// Each copy of this class has its own name, because class loaders may share gRPC's registry.
  static final String POLICY = "etcd-members-" + System.identityHashCode(MemberBalancer.class);

  /// This is longer than the default pings take to close a silent connection.
  private static final long AVOID_NANOS = TimeUnit.SECONDS.toNanos(20);

  static {
    LoadBalancerRegistry.getDefaultRegistry().register(new Provider());
  }

  private final LoadBalancer.Helper channel;

  @GuardedBy("this")
  private final Map<LoadBalancer.Subchannel, Health> members = new WeakHashMap<>();

  private MemberBalancer(LoadBalancer.Helper channel) {
    this.channel = channel;
  }

  @Override
  protected LoadBalancer.Helper delegate() {
    return channel;
  }

  @Override
  public void updateBalancingState(
      ConnectivityState state, LoadBalancer.SubchannelPicker roundRobin) {
    channel.updateBalancingState(
        state,
        new LoadBalancer.SubchannelPicker() {
          @Override
          public LoadBalancer.PickResult pickSubchannel(LoadBalancer.PickSubchannelArgs args) {
            return pick(roundRobin, args);
          }
        });
  }

  private LoadBalancer.PickResult pick(
      LoadBalancer.SubchannelPicker roundRobin, LoadBalancer.PickSubchannelArgs args) {
    RoutedCall<?, ?> call = args.getCallOptions().getOption(RoutedCall.KEY);
    // This pick is outside the lock, because a picker without connections may start to connect.
    LoadBalancer.PickResult best = roundRobin.pickSubchannel(args);
    if (best.getSubchannel() == null) {
      call.notConnected(best.getStatus());
      return best;
    }
    synchronized (this) {
      long now = System.nanoTime();
      Health chosen = health(best);
      for (int i = 0; chosen.avoidedNanos(now) > 0 && i < members.size(); i++) {
        LoadBalancer.PickResult next = roundRobin.pickSubchannel(args);
        if (next.getSubchannel() != null
            && health(next).avoidedNanos(now) < chosen.avoidedNanos(now)) {
          best = next;
          chosen = health(next);
        }
      }
      call.routedTo(chosen);
    }
    return best;
  }

  @GuardedBy("this")
  private Health health(LoadBalancer.PickResult pick) {
    return members.computeIfAbsent(pick.getSubchannel(), subchannel -> new Health());
  }

  /// What the last call to one address has shown.
  static final class Health {
    /// The threads that end calls write it, and pickers read it.
    private volatile long failedNanos = System.nanoTime() - 2 * AVOID_NANOS;

    void failed() {
      failedNanos = System.nanoTime();
    }

    void succeeded() {
      failedNanos = System.nanoTime() - 2 * AVOID_NANOS;
    }

    private long avoidedNanos(long now) {
      return Math.max(0, failedNanos + AVOID_NANOS - now);
    }
  }

  private static final class Provider extends LoadBalancerProvider {
    @Override
    public LoadBalancer newLoadBalancer(LoadBalancer.Helper helper) {
      return Objects.requireNonNull(
              LoadBalancerRegistry.getDefaultRegistry().getProvider("round_robin"))
          .newLoadBalancer(new MemberBalancer(helper));
    }

    @Override
    public boolean isAvailable() {
      return true;
    }

    @Override
    public int getPriority() {
      return 0;
    }

    @Override
    public String getPolicyName() {
      return POLICY;
    }
  }
}
