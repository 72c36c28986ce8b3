package dev.etcdj.client;

import com.google.protobuf.ByteString;
import dev.etcdj.client.auth.Auth;
import dev.etcdj.client.blocking.BlockingClient;
import dev.etcdj.client.cluster.Cluster;
import dev.etcdj.client.concurrency.LeaseSession;
import dev.etcdj.client.concurrency.Stm;
import dev.etcdj.client.kv.Kv;
import dev.etcdj.client.lease.KeepAlives;
import dev.etcdj.client.lease.Lease;
import dev.etcdj.client.maintenance.Maintenance;
import dev.etcdj.client.transport.CallSettings;
import dev.etcdj.client.transport.Calls;
import dev.etcdj.client.transport.Transport;
import dev.etcdj.client.transport.UserPassword;
import dev.etcdj.client.watch.Watch;
import java.util.concurrent.CompletableFuture;

/// A client of one cluster: the way in to every API.
///
/// Opening it makes no connection and starts no thread of its own. Futures complete on shared event
/// loops: continue with the `…Async` methods when what follows blocks. Every failure is an
/// `EtcdException` with the gRPC code and etcd's exact text.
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

  private final KeepAlives keepAlives;

  private Client(Transport transport, Calls calls, KeepAlives keepAlives) {
    this.transport = transport;
    this.calls = calls;
    this.keepAlives = keepAlives;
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
                config.observers(),
                config.quickStart()));
    UserPassword user = config.user();
    if (user != null) {
      transport = transport.as(user);
    }
    Calls calls = transport.calls(new CallSettings(config.callTimeout(), false));
    return new Client(transport, calls, new KeepAlives(calls));
  }

  /// Opens a client with the defaults of [ClientConfig#to].
  ///
  /// @throws IllegalArgumentException for a malformed endpoint
  public static Client open(String... endpoints) {
    return open(ClientConfig.to(endpoints));
  }

  /// The same connections with other settings; closing either closes both.
  public Client with(CallSettings settings) {
    return new Client(transport, calls.with(settings), keepAlives);
  }

  /// A view in which every key is stored behind `prefix`, and other keys do not exist. It covers
  /// keys, transactions, watches, the keys of leases, locks and elections. Revisions, lease ids and
  /// the ranges of permissions are those of the whole cluster. Closing either client closes both.
  public Client namespace(ByteString prefix) {
    return new Client(transport, calls.through(new NamespaceInterceptor(prefix)), keepAlives);
  }

  /// The same APIs with methods that wait for their result.
  public BlockingClient blocking() {
    return new BlockingClient(kv(), watch(), lease(), cluster(), maintenance(), auth());
  }

  /// Transactions that are written as ordinary code.
  public Stm stm() {
    return new Stm(kv());
  }

  /// The settings in force.
  public CallSettings settings() {
    return calls.settings();
  }

  /// Keys and values.
  public Kv kv() {
    return new Kv(calls);
  }

  /// Changes as they happen.
  public Watch watch() {
    return new Watch(calls);
  }

  /// Keys that live only as long as someone cares.
  public Lease lease() {
    return new Lease(calls, keepAlives);
  }

  /// Opens a session for locks and elections, on a lease that is kept alive.
  ///
  /// @param ttlSeconds after which others may have what this process held, should it die
  public CompletableFuture<LeaseSession> session(long ttlSeconds) {
    return LeaseSession.open(kv(), watch(), lease(), ttlSeconds);
  }

  /// Who belongs to the cluster.
  public Cluster cluster() {
    return new Cluster(calls);
  }

  /// Who asks.
  public Auth auth() {
    return new Auth(calls);
  }

  /// How members are doing.
  public Maintenance maintenance() {
    return new Maintenance(calls);
  }

  /// Cuts the connections. Calls in flight fail, watches and keep-alives end.
  @Override
  public void close() {
    transport.close();
  }
}
