package dev.etcdj.server.membership.discovery;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Resolves the host of one discovery endpoint. gRPC's DNS resolver refuses a name with an
/// underscore, which the names of containers have.
///
/// Thread: gRPC's synchronization context; one lookup at a time runs on its offload executor.
final class RegistryResolver extends NameResolver {
  private final String host;
  private final int port;
  private final Lookup lookup;
  private final Args args;

  /// Null before the start and after the shutdown.
  private @Nullable Listener2 listener;

  private boolean resolving;

  /// Finds the addresses of a host. It may block.
  @FunctionalInterface
  interface Lookup {
    InetAddress[] addressesOf(String host) throws UnknownHostException;
  }

  private RegistryResolver(String host, int port, Lookup lookup, Args args) {
    this.host = host;
    this.port = port;
    this.lookup = lookup;
    this.args = args;
  }

  /// Makes the resolvers of one channel, whatever its target is.
  static NameResolver.Factory factory(String host, int port, Lookup lookup) {
    return new NameResolver.Factory() {
      @Override
      public NameResolver newNameResolver(URI target, NameResolver.Args args) {
        return new RegistryResolver(host, port, lookup, args);
      }

      @Override
      public String getDefaultScheme() {
        return "etcd-discovery";
      }
    };
  }

  @Override
  public String getServiceAuthority() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }

  @Override
  public void start(Listener2 to) {
    listener = to;
    refresh();
  }

  /// gRPC calls this when a connection is lost, and with a backoff after a failed lookup.
  @Override
  public void refresh() {
    if (!resolving) {
      resolving = true;
      Objects.requireNonNull(args.getOffloadExecutor())
          .execute(
              () -> {
                StatusOr<List<EquivalentAddressGroup>> found = resolve();
                args.getSynchronizationContext().execute(() -> publish(found));
              });
    }
  }

  private StatusOr<List<EquivalentAddressGroup>> resolve() {
    try {
      return StatusOr.fromValue(
          Stream.of(lookup.addressesOf(host))
              .map(address -> new EquivalentAddressGroup(new InetSocketAddress(address, port)))
              .toList());
    } catch (UnknownHostException | IllegalArgumentException e) {
      return StatusOr.fromStatus(
          Status.UNAVAILABLE.withDescription(
              "cannot resolve %s: %s".formatted(getServiceAuthority(), e.getMessage())));
    }
  }

  private void publish(StatusOr<List<EquivalentAddressGroup>> found) {
    resolving = false;
    if (listener != null) {
      var _ = listener.onResult2(ResolutionResult.newBuilder().setAddressesOrError(found).build());
    }
  }

  @Override
  public void shutdown() {
    listener = null;
  }
}
