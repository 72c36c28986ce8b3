package dev.etcdj.client.transport;

import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.SynchronizationContext.ScheduledHandle;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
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

/// Hands gRPC's balancer the list of endpoints that a target of the form
/// `etcd-endpoints:///endpoint,endpoint` spells out: every address of a host, every target of
/// SRV records, and socket files. Names are looked up again when a connection is lost and every 30
/// seconds, so that members may move and new ones are found. While a lookup fails, its last result
/// stays in use. Thread: gRPC's synchronization context; one lookup at a time runs on its offload
/// executor.
final class EndpointResolver extends NameResolver {
  private static final String SCHEME = "etcd-endpoints";
  private static final long MIN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long MAX_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final List<Endpoint> endpoints;
  private final Args args;

  /// Belongs to the running lookup.
  private final Map<Endpoint, List<EquivalentAddressGroup>> known = new LinkedHashMap<>();

  /// Null before the start and after the shutdown.
  private @Nullable Listener2 listener;

  private @Nullable ScheduledHandle next;
  private long resolvedNanos;

  private EndpointResolver(List<Endpoint> endpoints, Args args) {
    this.endpoints = endpoints;
    this.args = args;
  }

  /// The target that stands for `endpoints`.
  static String target(List<Endpoint> endpoints) {
    Provider.register();
    List<String> encoded = new ArrayList<>();
    for (Endpoint endpoint : endpoints) {
      encoded.add(URLEncoder.encode(endpoint.text(), StandardCharsets.UTF_8));
    }
    return SCHEME + ":///" + String.join(",", encoded);
  }

  @Override
  public String getServiceAuthority() {
    return endpoints.getFirst().authority();
  }

  @Override
  public void start(Listener2 to) {
    listener = to;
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
    boolean literal = true;
    for (Endpoint endpoint : endpoints) {
      literal &=
          endpoint.socketFile().isPresent()
              || NetUtil.createByteArrayFromIpAddressString(endpoint.host()) != null;
    }
    Executor offload = args.getOffloadExecutor();
    if (literal || offload == null) {
      lookUp();
    } else {
      offload.execute(this::lookUp);
    }
  }

  private void lookUp() {
    Status failure = Status.UNAVAILABLE.withDescription("no endpoint has an address");
    for (Endpoint endpoint : endpoints) {
      try {
        known.put(endpoint, endpoint.isSrv() ? targets(endpoint) : addresses(endpoint));
      } catch (UnknownHostException | NamingException | IllegalArgumentException e) {
        failure = Status.UNAVAILABLE.withDescription(e.toString());
      }
    }
    List<EquivalentAddressGroup> all =
        known.values().stream().flatMap(List::stream).distinct().toList();
    StatusOr<List<EquivalentAddressGroup>> found =
        all.isEmpty() ? StatusOr.fromStatus(failure) : StatusOr.fromValue(all);
    args.getSynchronizationContext().execute(() -> publish(found));
  }

  private void publish(StatusOr<List<EquivalentAddressGroup>> found) {
    Listener2 to = listener;
    if (to != null) {
      resolvedNanos = System.nanoTime();
      schedule(found.hasValue() ? MAX_INTERVAL_NANOS : MIN_INTERVAL_NANOS);
      var unused = to.onResult2(ResolutionResult.newBuilder().setAddressesOrError(found).build());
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
      List<Endpoint> endpoints = new ArrayList<>();
      for (String encoded : target.getRawPath().substring(1).split(",", -1)) {
        endpoints.add(Endpoint.parse(URLDecoder.decode(encoded, StandardCharsets.UTF_8)));
      }
      return new EndpointResolver(endpoints, args);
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
