package dev.etcdj.client.concurrency;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// A leader election among sessions. At most one session is the leader, and it publishes a value,
/// such as its address. [LeaderWatch] reports that value to other processes.
///
/// ```java
/// new Election(session, "scheduler").campaign(ownAddress).thenAcceptAsync(this::lead);
/// ```
///
/// Calls are ordered, fail and are cancelled as those of a [Mutex].
///
/// Thread: safe.
public final class Election {
  private final LeaseSession session;
  private final ByteString name;

  /// Creates a handle for the election `name`. It sends no request.
  public Election(LeaseSession session, String name) {
    this(session, ByteString.copyFromUtf8(name));
  }

  /// Creates a handle for the election `name`, which can be any bytes.
  public Election(LeaseSession session, ByteString name) {
    this.session = session;
    this.name = name;
  }

  /// Makes this session a candidate. The future completes when the session becomes the leader.
  ///
  /// @param value the value to publish as the leader
  /// @return a future that fails with `election: session is expired` if the session expires first,
  ///     and with CANCELED after [#resign]
  public CompletableFuture<Ownership> campaign(ByteString value) {
    return claim(value).future();
  }

  /// Campaigns, and blocks as [Mutex#lockAndWait] does.
  ///
  /// @return empty if another session still leads after `timeout`
  public Optional<Ownership> campaignAndWait(ByteString value, Duration timeout)
      throws InterruptedException {
    return claim(value).await(timeout);
  }

  /// Publishes a new value without starting a new election.
  ///
  /// @return a future that fails with `election: not leader` if this session is not a candidate
  public CompletableFuture<ResponseHeader> proclaim(ByteString value) {
    return session
        .withEntry(name, entry -> entry.proclaim(value))
        .thenApply(
            header ->
                header.orElseThrow(
                    () -> new EtcdException(RpcError.Code.UNKNOWN, "election: not leader")));
  }

  /// Returns the leader's key and value, or empty if there is no candidate.
  public CompletableFuture<Optional<KeyValue>> leader() {
    return session
        .kv()
        .get(ContestKey.oldest(ContestKey.contest(name)))
        .thenApply(found -> found.kvs().stream().findFirst());
  }

  /// Withdraws this session from the election. If it is the leader, the next candidate takes over.
  public CompletableFuture<ResponseHeader> resign() {
    return ContestEntry.leave(session, name);
  }

  private ContestEntry.Claim claim(ByteString value) {
    return session.withEntry(name, entry -> entry.enter(value, "election"));
  }
}
