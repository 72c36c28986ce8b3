package dev.etcdj.server.embed;

import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.StartException;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Starts members on loopback ports. Unless told otherwise they keep everything in memory, take
/// ports that are free and follow the JVM's clock. What was started serves clients already.
public final class EtcdServerBuilder {
  private @Nullable Path dataDir;
  private int clientPort;
  private boolean sockets = true;
  private MovableClock clock = new MovableClock();
  private Consumer<ServerConfig.Builder> settings = _ -> {};

  EtcdServerBuilder() {}

  /// Keeps the data in this folder, which may hold some already; each member of a cluster has a
  /// folder of its own in it.
  public EtcdServerBuilder dataDir(Path value) {
    dataDir = value;
    return this;
  }

  /// Serves clients there; the members of a cluster take one port after the other. 0: any.
  public EtcdServerBuilder clientPort(int value) {
    clientPort = value;
    return this;
  }

  /// Opens no socket: members and the Java client exchange the same bytes in memory. Endpoints are
  /// `local://name`, and `clientPort` has no effect.
  public EtcdServerBuilder withoutSockets() {
    sockets = false;
    return this;
  }

  /// Follows a clock that a test can move.
  public EtcdServerBuilder clock(MovableClock value) {
    clock = value;
    return this;
  }

  /// Changes any other setting. Settings come last, so they override what was chosen here. A
  /// data directory among them has the effect of [#dataDir].
  public EtcdServerBuilder settings(Consumer<ServerConfig.Builder> value) {
    settings = settings.andThen(value);
    return this;
  }

  /// Starts a member that is a cluster by itself. Closing it leaves nothing but `dataDir` behind.
  ///
  /// @throws StartException with one line that says what is wrong; nothing is left running then
  public EtcdServer start() throws StartException {
    ClusterHome home = home(1, 0);
    EtcdServer server;
    try {
      server = home.start(0, home::close);
    } catch (StartException | RuntimeException e) {
      home.close();
      throw e;
    }
    try {
      EtcdCluster.awaitReady(server);
      return server;
    } catch (StartException e) {
      server.close();
      throw e;
    }
  }

  /// Starts a cluster.
  ///
  /// @param size number of members, at least 1
  /// @throws StartException with one line that says what is wrong; nothing is left running then
  public EtcdCluster startCluster(int size) throws StartException {
    return startCluster(size, 0);
  }

  /// Starts a cluster with replicas, which serve clients but do not vote. They are numbered after
  /// the voters.
  ///
  /// @param voters at least 1
  /// @throws StartException with one line that says what is wrong; nothing is left running then
  public EtcdCluster startCluster(int voters, int replicas) throws StartException {
    if (replicas < 0 || (replicas > 0 && voters < 1)) {
      throw new StartException("%d voters cannot have %d replicas".formatted(voters, replicas));
    }
    return EtcdCluster.start(home(voters, replicas));
  }

  private ClusterHome home(int voters, int replicas) throws StartException {
    return ClusterHome.of(voters, replicas, sockets, clientPort, dataDir, clock, settings);
  }
}
