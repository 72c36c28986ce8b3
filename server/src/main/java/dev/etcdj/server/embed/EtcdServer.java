package dev.etcdj.server.embed;

import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.convert.DirectoryImport;
import dev.etcdj.server.member.RunningMember;
import dev.etcdj.server.observability.metrics.MeterPublisher;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// One member of a cluster, running in this JVM.
///
/// ```java
/// try (EtcdServer server = EtcdServer.builder().start()) {
///   Client client = Client.open(server.endpoint());
///   …
/// }
/// ```
///
/// [#builder] makes a member for tests and small programs: it keeps its data in memory, or in a
/// folder, and finds ports by itself. [#start] makes one exactly as a [ServerConfig] says.
///
/// Several members may run in one JVM. A member that has failed ([#failure]) serves nobody any more
/// and has to be closed; a new one may then be started on its folder. Thread-safe.
public final class EtcdServer implements AutoCloseable {
  private final ServerConfig config;
  private final RunningMember member;
  private final Runnable whenClosed;
  private final MeterPublisher meters;

  /// @param whenClosed runs after each [#close]
  EtcdServer(ServerConfig config, RunningMember member, Runnable whenClosed) {
    this.config = config;
    this.member = member;
    this.whenClosed = whenClosed;
    this.meters = new MeterPublisher(member.metrics(), config.identity().name());
    MissingLogBackend.report(member.failure());
  }

  RunningMember running() {
    return member;
  }

  /// What a program needs that does not care about a member's settings.
  public static EtcdServerBuilder builder() {
    return new EtcdServerBuilder();
  }

  /// Starts a member with the JVM's clock and its data on disk.
  ///
  /// Returns once its threads run and its peers are served. Clients are served from [#ready] on:
  /// a member of several waits for a majority of them.
  ///
  /// @throws StartException with one line that says what is wrong; nothing is left running then
  public static EtcdServer start(ServerConfig config) throws StartException {
    return new EtcdServer(
        config,
        RunningMember.start(config, RunningMember.SYSTEM_CLOCK, DirectoryImport::open),
        () -> {});
  }

  /// Completed once clients are served; exceptionally when the member failed or was closed before.
  public CompletableFuture<Void> ready() {
    return member.ready();
  }

  /// The first of [#clientAddresses] as clients take it, such as `http://127.0.0.1:2379`;
  /// `local://name` for a member without sockets.
  ///
  /// @throws IllegalStateException before [#ready]
  public String endpoint() {
    if (config.clients().isLocal()) {
      return config.clients().urls().getFirst().toString();
    }
    List<InetSocketAddress> addresses = clientAddresses();
    if (addresses.isEmpty()) {
      throw new IllegalStateException("clients are not served yet: wait for ready()");
    }
    InetSocketAddress first = addresses.getFirst();
    return "%s://%s:%d"
        .formatted(
            config.clients().urls().getFirst().getScheme(),
            first.getAddress().getHostAddress(),
            first.getPort());
  }

  /// Where clients are served, in the order of the configured URLs, with real ports in place of
  /// port 0; empty before [#ready].
  public List<InetSocketAddress> clientAddresses() {
    return member.clientAddresses();
  }

  /// Completed with the reason, at most once, when the member can no longer keep its promises, or
  /// was removed from the cluster ([dev.etcdj.server.membership.MemberRemovedException]). What
  /// depends on it must not block: it runs on a thread of the member.
  public CompletableFuture<Throwable> failure() {
    return member.failure();
  }

  /// An unsigned number, as in the header of every response.
  public long memberId() {
    return member.memberId();
  }

  /// An unsigned number, as in the header of every response.
  public long clusterId() {
    return member.clusterId();
  }

  /// Whether this member leads its cluster, as far as it knows.
  public boolean isLeader() {
    return member.isLeader();
  }

  /// Publishes the member's metrics into each Micrometer registry that it is bound to, until the
  /// member is closed.
  ///
  /// A meter has the metric's name with dots for underscores, and the tag `member` with the
  /// member's name. A histogram of durations is a timer without the unit in its name, such as
  /// `etcd.disk.wal.fsync.duration`, and counts from the binding on.
  ///
  /// `bindTo` throws `IllegalStateException` if the registry shows another member of that name.
  public MeterBinder metrics() {
    return meters;
  }

  /// Stops serving, makes durable what can be and ends the threads. What was acknowledged is
  /// durable without it.
  @Override
  public void close() {
    try {
      meters.close();
      member.close();
    } finally {
      whenClosed.run();
    }
  }
}
