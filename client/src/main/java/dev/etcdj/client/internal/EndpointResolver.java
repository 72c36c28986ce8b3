package dev.etcdj.client.internal;

import dev.etcdj.client.transport.Endpoint;
import dev.etcdj.client.transport.SrvLookup;
import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.SynchronizationContext.ScheduledHandle;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import javax.naming.NamingException;
import org.jspecify.annotations.Nullable;

/// Hands gRPC's balancer an [EndpointList]: every address of a host, every target of
/// SRV records, and socket files. Names are looked up again when a connection is lost and every 30
/// seconds, so that members may move and new ones are found. While a lookup fails, its last result
/// stays in use. Thread: gRPC's synchronization context; one lookup at a time runs on its offload
/// executor.
final class EndpointResolver extends NameResolver {
  /// Each copy of this class has its own scheme, because class loaders may share gRPC's registry.
  private static final String SCHEME =
      "etcd-endpoints-" + System.identityHashCode(EndpointResolver.class);

  private static final long MIN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long MAX_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final EndpointList list;
  private final Args args;

  /// Belongs to the running lookup.
  private final Map<Endpoint, List<EquivalentAddressGroup>> known = new LinkedHashMap<>();

  /// Null before the start and after the shutdown.
  private @Nullable Listener2 listener;

  private @Nullable ScheduledHandle next;
  private long resolvedNanos;

  private EndpointResolver(EndpointList list, Args args) {
    this.list = list;
    this.args = args;
  }

  /// The target that stands for `endpoints`.
  static String target(EndpointList endpoints) {
    Provider.register();
    return SCHEME + ":///" + endpoints.id();
  }

  @Override
  public String getServiceAuthority() {
    return list.endpoints().getFirst().authority();
  }

  @Override
  public void start(Listener2 to) {
    listener = to;
    list.onChange(() -> args.getSynchronizationContext().execute(this::refresh));
    resolve();
  }

  @Override
  public void refresh() {
    if (next != null && next.isPending()) {
      next.cancel();
      schedule(resolvedNanos + MIN_INTERVAL_NANOS - System.nanoTime());
    }
  }

  @Override
  public void shutdown() {
    listener = null;
    if (next != null) {
      next.cancel();
    }
  }

  private void schedule(long nanos) {
    next =
        args.getSynchronizationContext()
            .schedule(
                this::resolve, nanos, TimeUnit.NANOSECONDS, args.getScheduledExecutorService());
  }

  private void resolve() {
    List<Endpoint> endpoints = list.endpoints();
    boolean literal = endpoints.stream().allMatch(Endpoint::isLiteral);
    Executor offload = args.getOffloadExecutor();
    if (literal || offload == null) {
      lookUp(endpoints);
    } else {
      offload.execute(() -> lookUp(endpoints));
    }
  }

  private void lookUp(List<Endpoint> endpoints) {
    known.keySet().retainAll(endpoints);
    Status failure = Status.UNAVAILABLE.withDescription("no endpoint has an address");
    for (Endpoint endpoint : endpoints) {
      try {
        known.put(endpoint, endpoint.isSrv() ? targets(endpoint) : addresses(endpoint));
      } catch (UnknownHostException | NamingException | IllegalArgumentException e) {
        failure = Status.UNAVAILABLE.withDescription(e.toString()).withCause(e);
      }
    }
    List<EquivalentAddressGroup> all =
        known.values().stream().flatMap(List::stream).distinct().toList();
    list.setAddresses(all.size());
    StatusOr<List<EquivalentAddressGroup>> found =
        all.isEmpty() ? StatusOr.fromStatus(failure) : StatusOr.fromValue(all);
    args.getSynchronizationContext().execute(() -> publish(endpoints, found));
  }

  private void publish(List<Endpoint> resolved, StatusOr<List<EquivalentAddressGroup>> found) {
    Listener2 to = listener;
    if (to != null) {
      resolvedNanos = System.nanoTime();
      boolean current = found.hasValue() && resolved.equals(list.endpoints());
      schedule(current ? MAX_INTERVAL_NANOS : MIN_INTERVAL_NANOS);
      Attributes cluster =
          Attributes.newBuilder().set(ClusterChoice.CHOSEN, list.chosenCluster()).build();
      var unused =
          to.onResult2(
              ResolutionResult.newBuilder()
                  .setAddressesOrError(found)
                  .setAttributes(cluster)
                  .build());
    }
  }

  private static List<EquivalentAddressGroup> targets(Endpoint service)
      throws NamingException, UnknownHostException {
    List<EquivalentAddressGroup> groups = new ArrayList<>();
    UnknownHostException failure = new UnknownHostException(service.host());
    for (String target : new SrvLookup().lookUp(service.host(), "")) {
      try {
        groups.addAll(addresses(Endpoint.parse(target)));
      } catch (UnknownHostException e) {
        failure = e; // the other members may be up
      }
    }
    if (groups.isEmpty()) {
      throw failure;
    }
    return groups;
  }

  private static List<EquivalentAddressGroup> addresses(Endpoint endpoint)
      throws UnknownHostException {
    Attributes authority =
        Attributes.newBuilder()
            .set(EquivalentAddressGroup.ATTR_AUTHORITY_OVERRIDE, endpoint.authority())
            .build();
    Optional<String> file = endpoint.socketFile();
    if (file.isPresent()) {
      return List.of(new EquivalentAddressGroup(UnixDomainSocketAddress.of(file.get()), authority));
    }
    List<EquivalentAddressGroup> groups = new ArrayList<>();
    for (InetAddress address : InetAddress.getAllByName(endpoint.host())) {
      groups.add(
          new EquivalentAddressGroup(new InetSocketAddress(address, endpoint.port()), authority));
    }
    return groups;
  }

  /// Makes resolvers from targets; registered with gRPC once per JVM.
  private static final class Provider extends NameResolverProvider {
    /// The lowest, so that it never becomes the default of the program's other channels.
    private static final int PRIORITY = 0;

    private static boolean registered;

    static synchronized void register() {
      if (!registered) {
        NameResolverRegistry.getDefaultRegistry().register(new Provider());
        registered = true;
      }
    }

    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args args) {
      return new EndpointResolver(
          EndpointList.find(Long.parseLong(target.getPath().substring(1))), args);
    }

    @Override
    protected boolean isAvailable() {
      return true;
    }

    @Override
    protected int priority() {
      return PRIORITY;
    }

    @Override
    public String getDefaultScheme() {
      return SCHEME;
    }

    @Override
    public Collection<Class<? extends SocketAddress>> getProducedSocketAddressTypes() {
      return Set.of(InetSocketAddress.class);
    }
  }
}
