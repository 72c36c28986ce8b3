package dev.etcdj.client.internal;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.StatusOr;
import io.netty.channel.local.LocalAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/// Gives gRPC's balancer the addresses of members that run in this JVM without sockets. They listen
/// on Netty's local transport, under the name that follows `local://` in their endpoint.
final class LocalResolverProvider extends NameResolverProvider {
  static final String PREFIX = "local://";

  private static final String SCHEME = "etcd-local";

  static {
    NameResolverRegistry.getDefaultRegistry().register(new LocalResolverProvider());
  }

  private LocalResolverProvider() {}

  /// The target that stands for `endpoints`.
  static String target(List<String> endpoints) {
    return SCHEME + ":///" + String.join(",", endpoints).replace(PREFIX, "");
  }

  @Override
  public NameResolver newNameResolver(URI target, NameResolver.Args args) {
    List<EquivalentAddressGroup> members =
        Arrays.stream(target.getPath().substring(1).split(",", -1))
            .map(name -> new EquivalentAddressGroup(new LocalAddress(name)))
            .toList();
    return new NameResolver() {
      @Override
      public String getServiceAuthority() {
        return "localhost";
      }

      @Override
      public void start(Listener2 listener) {
        listener.onResult(
            ResolutionResult.newBuilder().setAddressesOrError(StatusOr.fromValue(members)).build());
      }

      @Override
      public void shutdown() {}
    };
  }

  @Override
  protected boolean isAvailable() {
    return true;
  }

  /// The lowest, so that it never becomes the default of the program's other channels.
  @Override
  protected int priority() {
    return 0;
  }

  @Override
  public String getDefaultScheme() {
    return SCHEME;
  }

  @Override
  public Collection<Class<? extends SocketAddress>> getProducedSocketAddressTypes() {
    return Set.of(LocalAddress.class);
  }
}
