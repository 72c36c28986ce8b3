package dev.etcdj.client;

import com.google.protobuf.ByteString;
import dev.etcdj.client.auth.Auth;
import dev.etcdj.client.blocking.BlockingClient;
import dev.etcdj.client.cluster.Cluster;
import dev.etcdj.client.concurrency.LeaseSession;
import dev.etcdj.client.concurrency.Stm;
import dev.etcdj.client.internal.Calls;
import dev.etcdj.client.internal.Transport;
import dev.etcdj.client.kv.Kv;
import dev.etcdj.client.lease.Lease;
import dev.etcdj.client.maintenance.Maintenance;
import dev.etcdj.client.transport.CallSettings;
import dev.etcdj.client.transport.UserPassword;
import dev.etcdj.client.watch.Watch;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// A client for one cluster, and the entry point to every API.
///
/// Opening a client makes no connection and starts no thread, unless it follows the member list.
/// Futures complete on shared event loops, so use the `…Async` methods for work that blocks. Every
/// failure is an `EtcdException` with the gRPC code and etcd's exact text.
///
/// ```java
/// try (Client client = Client.open("http://127.0.0.1:2379")) {
///   client.blocking().kv().put(copyFromUtf8("greeting"), copyFromUtf8("hello"));
/// }
/// ```
///
/// Thread: safe; one client serves a whole program.
public final class Client implements AutoCloseable {
  private final Transport transport;
  private final Calls calls;

  /// All views of a client renew their leases over its one stream.
  private final Lease leases;

  private Client(Transport transport, Calls calls, Lease leases) {
    this.transport = transport;
    this.calls = calls;
    this.leases = leases;
  }

  /// Opens a client.
  ///
  /// @throws IllegalArgumentException for a malformed endpoint
  /// @throws java.io.UncheckedIOException when a TLS file cannot be read
  public static Client open(ClientConfig config) {
    Transport transport =
        Transport.open(
            config.endpoints(),
            new Transport.Options(
                config.connectTimeout(),
                config.pings(),
                config.limits(),
                config.tls(),
                config.tokens(),
                config.observers()));
    UserPassword user = config.user();
    if (user != null) {
      transport = transport.as(user);
    }
    Calls calls = transport.calls(new CallSettings(config.callTimeout(), false));
    Client client = new Client(transport, calls, new Lease(calls));
    Duration interval = config.followMembers();
    if (interval != null) {
      client.followMembers(interval);
    }
    return client;
  }

  /// Opens a client with the default settings; see [ClientConfig.Builder].
  ///
  /// @throws IllegalArgumentException for a malformed endpoint
  public static Client open(String... endpoints) {
    return open(ClientConfig.builder().endpoints(endpoints).build());
  }

  /// Returns a view with other settings. It shares this client's connections; closing either closes
  /// both.
  public Client with(CallSettings settings) {
    return new Client(transport, calls.with(settings), leases);
  }

  /// Returns a view that stores every key under `prefix` and sees no other keys. The prefix applies
  /// to keys, transactions, watches, the keys of leases, locks and elections. Revisions, lease IDs
  /// and permission ranges belong to the whole cluster. Closing either client closes both.
  public Client namespace(ByteString prefix) {
    return new Client(transport, calls.through(new NamespaceInterceptor(prefix)), leases);
  }

  /// Returns the same APIs with blocking methods.
  public BlockingClient blocking() {
    return new BlockingClient(kv(), watch(), lease(), cluster(), maintenance(), auth());
  }

  /// Returns software transactional memory, which runs a function as a transaction.
  public Stm stm() {
    return new Stm(kv());
  }

  /// Returns the current call settings.
  public CallSettings settings() {
    return calls.settings();
  }

  /// Returns the API for keys, transactions and compaction.
  public Kv kv() {
    return new Kv(calls);
  }

  /// Returns the API for watches.
  public Watch watch() {
    return new Watch(calls);
  }

  /// Returns the API for leases.
  public Lease lease() {
    return leases.through(calls);
  }

  /// Opens a session for locks and elections, on a lease that is kept alive.
  ///
  /// @param ttlSeconds the lease's TTL; if this process dies, its locks are released after this
  ///     time
  public CompletableFuture<LeaseSession> session(long ttlSeconds) {
    return LeaseSession.open(kv(), watch(), lease(), ttlSeconds);
  }

  /// Returns the API for cluster membership.
  public Cluster cluster() {
    return new Cluster(calls);
  }

  /// Returns the API for authentication, users and roles.
  public Auth auth() {
    return new Auth(calls);
  }

  /// Returns the API for member status, alarms, defragmentation and backups.
  public Maintenance maintenance() {
    return new Maintenance(calls);
  }

  /// Reads the member list until the client is closed. After a failure the last list stays in use.
  private void followMembers(Duration interval) {
    if (transport.closed()) {
      return;
    }
    var unused =
        cluster()
            .members(false)
            .whenComplete(
                (list, error) -> {
                  if (error == null) {
                    transport.setMemberUrls(
                        list.members().stream()
                            .filter(member -> !member.isLearner())
                            .flatMap(member -> member.clientUrls().stream())
                            .toList());
                  }
                  var unusedTimer =
                      transport
                          .scheduler()
                          .schedule(
                              () -> followMembers(interval),
                              TimeUnit.NANOSECONDS.convert(interval),
                              TimeUnit.NANOSECONDS);
                });
  }

  /// Closes the connections. Calls in flight fail, and watches and keepalives end.
  @Override
  public void close() {
    transport.close();
  }
}
