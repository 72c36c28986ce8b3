package dev.etcdj.client.internal;

import io.grpc.ConnectivityState;
import io.grpc.EquivalentAddressGroup;
import io.grpc.LoadBalancer;
import io.grpc.LoadBalancerProvider;
import io.grpc.LoadBalancerRegistry;
import io.grpc.Status;
import io.grpc.SynchronizationContext.ScheduledHandle;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Sends calls round-robin to the connected members, but skips those that have failed a call
/// recently. If all have, it picks the one whose failure is the oldest.
///
/// Once it has seen more than one address, it uses only the members of the [ClusterChoice].
///
/// Thread: gRPC's synchronization context; pickers run on any thread.
final class MemberBalancer extends LoadBalancer {
  /// Each copy of this class has its own name, because class loaders may share gRPC's registry.
  static final String POLICY = "etcd-members-" + System.identityHashCode(MemberBalancer.class);

  static {
    LoadBalancerRegistry.getDefaultRegistry().register(new Provider());
  }

  private static final System.Logger LOG = System.getLogger(MemberBalancer.class.getName());

  private final Helper channel;
  private final Map<EquivalentAddressGroup, MemberConnection> members = new LinkedHashMap<>();
  private final AtomicInteger turn = new AtomicInteger(ThreadLocalRandom.current().nextInt());

  /// The watch and keepalive streams, with the ID of the cluster that has responded on each.
  private final Map<RoutedCall<?, ?>, Long> streams = new ConcurrentHashMap<>();

  /// Replaced with the first addresses, before any call can read it.
  private volatile ClusterChoice choice = new ClusterChoice(new AtomicLong());

  private boolean needsClusterIds;
  private boolean seesOtherCluster;
  private @Nullable ScheduledHandle recheck;

  private record Route(MemberConnection member, PickResult result) {}

  private MemberBalancer(Helper channel) {
    this.channel = channel;
  }

  @Override
  public Status acceptResolvedAddresses(ResolvedAddresses resolved) {
    List<EquivalentAddressGroup> addresses = resolved.getAddresses();
    AtomicLong chosen = resolved.getAttributes().get(ClusterChoice.CHOSEN);
    if (members.isEmpty() && chosen != null) {
      choice = new ClusterChoice(chosen);
    }
    if (!needsClusterIds
        && Stream.concat(members.keySet().stream(), addresses.stream()).distinct().count() > 1) {
      needsClusterIds = true;
      members.values().forEach(MemberConnection::identify);
    }
    for (EquivalentAddressGroup known : List.copyOf(members.keySet())) {
      if (!addresses.contains(known)) {
        Objects.requireNonNull(members.remove(known)).close();
      }
    }
    for (EquivalentAddressGroup address : addresses) {
      members.computeIfAbsent(address, added -> new MemberConnection(channel, added, this));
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
    if (recheck != null) {
      recheck.cancel();
    }
  }

  boolean needsClusterIds() {
    return needsClusterIds;
  }

  /// Thread: any.
  Map<RoutedCall<?, ?>, Long> streams() {
    return streams;
  }

  /// Thread: any.
  void served() {
    choice.served();
  }

  void refused() {
    choice.refused(System.nanoTime());
  }

  /// Chooses the cluster, and publishes the members that calls may use.
  void update() {
    List<ClusterChoice.Address> all =
        members.values().stream().map(MemberConnection::cluster).toList();
    long before = choice.clusterId();
    choice.update(all, System.nanoTime());
    List<Route> routes =
        members.values().stream()
            .filter(member -> choice.allows(member.cluster(), all))
            .map(member -> new Route(member, PickResult.withSubchannel(member.subchannel())))
            .toList();
    watchOtherCluster(all.stream().anyMatch(choice::isOther));
    if (routes.isEmpty()) {
      publishNoRoute(whyNoRoute());
    } else {
      publish(routes);
    }
    if (choice.clusterId() != before) {
      moved(before, choice.clusterId());
    }
  }

  /// While there is another cluster, the passing of time can change the choice.
  private void watchOtherCluster(boolean exists) {
    if (exists && !seesOtherCluster) {
      LOG.log(System.Logger.Level.WARNING, otherClusterText());
    }
    seesOtherCluster = exists;
    if (exists && (recheck == null || !recheck.isPending())) {
      recheck =
          channel
              .getSynchronizationContext()
              .schedule(this::update, 1, TimeUnit.SECONDS, channel.getScheduledExecutorService());
    }
  }

  private String otherClusterText() {
    return "an endpoint leads to another cluster, which the client does not use until cluster %x is gone"
        .formatted(choice.clusterId());
  }

  private void moved(long from, long to) {
    if (from != 0) {
      LOG.log(
          System.Logger.Level.WARNING,
          "cluster %x is gone, so the client moves to cluster %x".formatted(from, to));
    }
    streams.forEach(
        (stream, clusterId) -> {
          if (clusterId != to) {
            stream.abort();
          }
        });
  }

  private Status whyNoRoute() {
    if (seesOtherCluster) {
      return Status.UNAVAILABLE.withDescription(otherClusterText());
    }
    Status why = Status.OK;
    for (MemberConnection member : members.values()) {
      why = member.failure();
      if (why.isOk()) {
        break;
      }
    }
    return why;
  }

  private void publish(List<Route> routes) {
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
