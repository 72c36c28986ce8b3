package dev.etcdj.client.blocking;

import com.google.protobuf.ByteString;
import dev.etcdj.client.lease.KeepAlive;
import dev.etcdj.client.lease.KeyRegistration;
import dev.etcdj.client.lease.Lease;
import dev.etcdj.client.lease.LeaseGrantResponse;
import dev.etcdj.client.lease.LeaseKeepAliveResponse;
import dev.etcdj.client.lease.LeaseListResponse;
import dev.etcdj.client.lease.LeaseRevokeResponse;
import dev.etcdj.client.lease.LeaseTimeToLiveResponse;
import dev.etcdj.client.transport.Futures;
import java.util.function.Consumer;

/// [Lease] with blocking methods. [BlockingClient] describes their errors.
///
/// ```java
/// long id = client.blocking().lease().grant(30).id();
/// ```
///
/// Thread: safe.
public final class BlockingLease {
  private final Lease lease;

  BlockingLease(Lease lease) {
    this.lease = lease;
  }

  /// Waits for [Lease#grant(long, long)].
  public LeaseGrantResponse grant(long ttlSeconds, long id) throws InterruptedException {
    return Futures.await(lease.grant(ttlSeconds, id));
  }

  /// Waits for [Lease#grant(long)].
  public LeaseGrantResponse grant(long ttlSeconds) throws InterruptedException {
    return Futures.await(lease.grant(ttlSeconds));
  }

  /// Waits for [Lease#grantAndKeepAlive(long, Consumer)].
  public KeepAlive grantAndKeepAlive(long ttlSeconds, Consumer<LeaseKeepAliveResponse> listener)
      throws InterruptedException {
    return Futures.await(lease.grantAndKeepAlive(ttlSeconds, listener));
  }

  /// Waits for [Lease#revoke(long)].
  public LeaseRevokeResponse revoke(long id) throws InterruptedException {
    return Futures.await(lease.revoke(id));
  }

  /// Waits for [Lease#timeToLive(long, boolean)].
  public LeaseTimeToLiveResponse timeToLive(long id, boolean keys) throws InterruptedException {
    return Futures.await(lease.timeToLive(id, keys));
  }

  /// Waits for [Lease#list()].
  public LeaseListResponse list() throws InterruptedException {
    return Futures.await(lease.list());
  }

  /// Waits for [Lease#keepAliveOnce(long)].
  public LeaseKeepAliveResponse keepAliveOnce(long id) throws InterruptedException {
    return Futures.await(lease.keepAliveOnce(id));
  }

  /// Waits for [Lease#register].
  public KeyRegistration register(ByteString key, ByteString value, long ttlSeconds)
      throws InterruptedException {
    return Futures.await(lease.register(key, value, ttlSeconds));
  }
}
