package dev.etcdj.server.embed;

import dev.etcdj.server.durable.StartException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;

/// The members of one cluster in this JVM, on loopback ports or without sockets. Each can be
/// stopped and started again with its data, at the same ports.
///
/// ```java
/// try (EtcdCluster cluster = EtcdServer.builder().startCluster(3)) {
///   Client client = Client.open(ClientConfig.builder().endpoints(cluster.endpoints()).build());
///   cluster.stop(cluster.leader());
///   …
/// }
/// ```
///
/// Members are numbered from 0. For one thread at a time.
public final class EtcdCluster implements AutoCloseable {
  private static final long READY_SECONDS = 30;
  private static final long LOOK_NANOS = 1_000_000;
  private static final int MAX_LOOKS = 30_000;
  private static final int LOOKS_PER_PROPOSAL = 1_000;

  private final ClusterHome home;
  private final List<EtcdServer> members = new ArrayList<>();
  private final BitSet running = new BitSet();

  private EtcdCluster(ClusterHome home) {
    this.home = home;
  }

  /// Starts all members and waits for them. Owns `home` from now on.
  static EtcdCluster start(ClusterHome home) throws StartException {
    EtcdCluster cluster = new EtcdCluster(home);
    try {
      for (int i = 0; i < home.voters(); i++) {
        cluster.members.add(home.start(i, () -> {}));
        cluster.running.set(i);
      }
      for (EtcdServer member : cluster.members) {
        awaitReady(member);
      }
      for (int i = home.voters(); i < home.size(); i++) {
        cluster.addReplica(home.peerUrls(i));
        cluster.members.add(home.start(i, () -> {}));
        cluster.running.set(i);
        awaitReady(cluster.members.get(i));
      }
      return cluster;
    } catch (StartException | RuntimeException e) {
      cluster.close();
      throw e;
    }
  }

  /// Waits until all members know the replica, because it may ask any of them when it joins. A
  /// repeated addition is refused.
  private void addReplica(List<String> peerUrls) throws StartException {
    for (int look = 0; look < MAX_LOOKS; look++) {
      if (members.stream().allMatch(member -> member.running().knows(peerUrls))) {
        return;
      }
      if (look % LOOKS_PER_PROPOSAL == 0) {
        members.getFirst().running().addReplica(peerUrls);
      }
      LockSupport.parkNanos(LOOK_NANOS);
    }
    throw new StartException("the cluster does not add the replica at " + peerUrls);
  }

  /// Waits until `server` serves clients.
  ///
  /// @throws StartException when it does not; it may still run
  static void awaitReady(EtcdServer server) throws StartException {
    try {
      server.ready().get(READY_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new StartException("the member does not serve clients: " + e, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartException("interrupted while the member starts", e);
    }
  }

  /// Where clients find the members, as they take it; also those that were stopped.
  public List<String> endpoints() {
    return home.endpoints();
  }

  /// A member; a closed one when it was stopped.
  public EtcdServer member(int number) {
    return members.get(number);
  }

  public int size() {
    return members.size();
  }

  /// Number of the member that leads. Waits for one when the last has ended.
  ///
  /// @throws IllegalStateException when there is none after a while: too few members run
  public int leader() {
    for (int look = 0; look < MAX_LOOKS; look++) {
      for (int i = 0; i < members.size(); i++) {
        if (running.get(i) && members.get(i).isLeader()) {
          return i;
        }
      }
      LockSupport.parkNanos(LOOK_NANOS);
    }
    throw new IllegalStateException("no member leads");
  }

  /// Ends a member. The others go on while they are a majority.
  public void stop(int number) {
    running.clear(number);
    members.get(number).close();
  }

  /// Starts a member that was stopped, with its data, and waits until it serves clients.
  ///
  /// @throws StartException when it cannot, or the members that run are no majority
  public void restart(int number) throws StartException {
    stop(number);
    members.set(number, home.start(number, () -> {}));
    running.set(number);
    awaitReady(members.get(number));
  }

  @Override
  public void close() {
    members.forEach(EtcdServer::close);
    home.close();
  }
}
