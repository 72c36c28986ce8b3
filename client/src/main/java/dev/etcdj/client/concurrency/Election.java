package dev.etcdj.client.concurrency;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.transport.ResponseHeader;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// An election that one session at a time wins; its value tells the others who leads. [LeaderWatch]
/// reads it.
///
/// ```java
/// new Election(session, "scheduler").campaign(ownAddress).thenAcceptAsync(this::lead);
/// ```
///
/// Thread: safe.
public final class Election {
  private final ContestEntry entry;

  /// The election called `name`.
  public Election(LeaseSession session, String name) {
    this(session, ByteString.copyFromUtf8(name));
  }

  /// The election called `name`, which may be any bytes.
  public Election(LeaseSession session, ByteString name) {
    this.entry = new ContestEntry(session, name, "election");
  }

  /// Waits until it leads.
  ///
  /// @param value what others read while it does
  /// @return exceptionally with `election: session is expired` when the session ended meanwhile,
  ///     and with CANCELED after [#resign]
  public CompletableFuture<Ownership> campaign(ByteString value) {
    return entry.enter(value);
  }

  /// Announces another value without another election.
  ///
  /// @return exceptionally with `election: not leader` when it is no candidate any more
  public CompletableFuture<ResponseHeader> proclaim(ByteString value) {
    return entry.proclaim(value);
  }

  /// The leader's key and value; empty when there is no candidate.
  public CompletableFuture<Optional<KeyValue>> leader() {
    return entry.winner();
  }

  /// Lets the next candidate lead, or gives up the candidacy.
  public CompletableFuture<ResponseHeader> resign() {
    return entry.leave();
  }
}
