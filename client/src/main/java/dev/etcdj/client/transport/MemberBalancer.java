package dev.etcdj.client.transport;

import io.grpc.ConnectivityState;
import io.grpc.EquivalentAddressGroup;
import io.grpc.LoadBalancer;
import io.grpc.LoadBalancerProvider;
import io.grpc.LoadBalancerRegistry;
import io.grpc.Status;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/// Sends calls round-robin to the connected members, but skips those that have failed a call
/// recently. If all have, it picks the one whose failure is the oldest.
///
/// Thread: gRPC's synchronization context; pickers run on any thread.
final class MemberBalancer extends LoadBalancer {
  /// Each copy of this class has its own name, because class loaders may share gRPC's registry.
  static final String POLICY = "etcd-members-" + System.identityHashCode(MemberBalancer.class);

  static {
    LoadBalancerRegistry.getDefaultRegistry().register(new Provider());
  }

  private final Helper channel;
  private final Map<EquivalentAddressGroup, MemberConnection> members = new LinkedHashMap<>();
  private final AtomicInteger turn = new AtomicInteger(ThreadLocalRandom.current().nextInt());

  private record Route(MemberConnection member, PickResult result) {}

  private MemberBalancer(Helper channel) {
    this.channel = channel;
  }

  @Override
  public Status acceptResolvedAddresses(ResolvedAddresses resolved) {
    List<EquivalentAddressGroup> addresses = resolved.getAddresses();
    for (EquivalentAddressGroup known : List.copyOf(members.keySet())) {
      if (!addresses.contains(known)) {
        members.remove(known).close();
      }
    }
    for (EquivalentAddressGroup address : addresses) {
      members.computeIfAbsent(address, added -> new MemberConnection(channel, added, this::update));
    }
    update();
    return Status.OK;
  }

  @Override
  public void handleNameResolutionError(Status error) {
    if (members.isEmpty()) {
      publishNoRoute(error);
    }
  }

  @Override
  public void shutdown() {
    members.values().forEach(MemberConnection::close);
    members.clear();
  }

  private void update() {
    List<Route> routes =
        members.values().stream()
            .filter(MemberConnection::isReady)
            .map(member -> new Route(member, PickResult.withSubchannel(member.subchannel())))
            .toList();
    if (routes.isEmpty()) {
      Status why = Status.OK;
      for (MemberConnection member : members.values()) {
        why = member.failure();
        if (why.isOk()) {
          break;
        }
      }
      publishNoRoute(why);
      return;
    }
    channel.updateBalancingState(
        ConnectivityState.READY,
        new SubchannelPicker() {
          @Override
          public PickResult pickSubchannel(PickSubchannelArgs args) {
            Route route = pick(routes);
            args.getCallOptions().getOption(RoutedCall.KEY).routedTo(route.member);
            return route.result;
          }
        });
  }

  /// @param why OK while a first attempt to connect is running
  private void publishNoRoute(Status why) {
    channel.updateBalancingState(
        why.isOk() ? ConnectivityState.CONNECTING : ConnectivityState.TRANSIENT_FAILURE,
        new SubchannelPicker() {
          @Override
          public PickResult pickSubchannel(PickSubchannelArgs args) {
            args.getCallOptions().getOption(RoutedCall.KEY).notConnected(why);
            return why.isOk() ? PickResult.withNoResult() : PickResult.withError(why);
          }
        });
  }

  private Route pick(List<Route> routes) {
    long now = System.nanoTime();
    int at = Math.floorMod(turn.getAndIncrement(), routes.size());
    Route best = routes.get(at);
    for (int i = 1; i < routes.size() && best.member.avoidedNanos(now) > 0; i++) {
      turn.incrementAndGet(); // Otherwise the next member would get two turns.
      Route next = routes.get((at + i) % routes.size());
      if (next.member.avoidedNanos(now) < best.member.avoidedNanos(now)) {
        best = next;
      }
    }
    return best;
  }

  private static final class Provider extends LoadBalancerProvider {
    @Override
    public LoadBalancer newLoadBalancer(LoadBalancer.Helper helper) {
      return new MemberBalancer(helper);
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
