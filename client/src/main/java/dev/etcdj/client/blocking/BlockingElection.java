package dev.etcdj.client.blocking;

import com.google.protobuf.ByteString;
import dev.etcdj.client.concurrency.Election;
import dev.etcdj.client.concurrency.Ownership;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.transport.Futures;
import dev.etcdj.client.transport.ResponseHeader;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/// [Election] with blocking methods. [BlockingClient] describes their errors.
///
/// ```java
/// BlockingElection election = client.blocking().election(session, "scheduler");
/// Ownership leadership = election.campaign(ownAddress);
/// ```
///
/// Thread: safe.
public final class BlockingElection {
  private final Election election;

  BlockingElection(Election election) {
    this.election = election;
  }

  /// Waits for [Election#campaign(ByteString)]. After an interrupt or a failure it resigns, unless
  /// another call of the session leads or campaigns.
  public Ownership campaign(ByteString value) throws InterruptedException {
    return election.campaignAndWait(value, ChronoUnit.FOREVER.getDuration()).orElseThrow();
  }

  /// Waits for [Election#proclaim(ByteString)].
  public ResponseHeader proclaim(ByteString value) throws InterruptedException {
    return Futures.await(election.proclaim(value));
  }

  /// Waits for [Election#leader()].
  public Optional<KeyValue> leader() throws InterruptedException {
    return Futures.await(election.leader());
  }

  /// Waits for [Election#resign()].
  public ResponseHeader resign() throws InterruptedException {
    return Futures.await(election.resign());
  }
}
