package dev.etcdj.server.api.concurrency;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.etcdserverpb.ResponseHeader;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.etcdserverpb.TxnResponse;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.proto.mvccpb.Event;
import dev.etcdj.proto.mvccpb.KeyValue;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// One who takes part in a [Contest]: enters, and waits until everybody who came before has left
/// (CONC-10 to CONC-14). While it waits it watches two keys, the next one before its own and its
/// own, which goes with its lease. Belongs to the thread of its client.
final class Contender {
  /// Of a lease that the caller leaves to the server (CONC-3).
  private static final long TTL_SECONDS = 60;

  /// How it stood when it had entered.
  ///
  /// @param existing its key, if that was there before; null when it is new
  /// @param owns whether nobody came before it
  record Entry(ResponseHeader header, @Nullable KeyValue existing, boolean owns) {}

  private final RecipeClient client;
  private final Contest contest;
  private final EtcdException expired;
  private long lease;
  private ByteString key = ByteString.EMPTY;
  private long revision;
  private boolean cancelled;
  private RecipeClient.@Nullable Watching watching;
  private CompletableFuture<Void> change = new CompletableFuture<>();

  /// @param lease 0 to have one granted
  /// @param expired what it fails with when its key is gone before its turn comes
  Contender(RecipeClient client, Contest contest, long lease, EtcdException expired) {
    this.client = client;
    this.contest = contest;
    this.lease = lease;
    this.expired = expired;
  }

  ByteString key() {
    return key;
  }

  /// At which its key was created: its place in the queue.
  long revision() {
    return revision;
  }

  long lease() {
    return lease;
  }

  /// Takes a place, or finds the one that its lease has (CONC-5).
  CompletableFuture<Entry> enter(ByteString value) {
    if (lease != 0) {
      return enterLeased(value);
    }
    return client
        .grant(LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build())
        .thenCompose(
            granted -> {
              lease = granted.getID();
              return enterLeased(value);
            });
  }

  private CompletableFuture<Entry> enterLeased(ByteString value) {
    key = contest.key(lease);
    TxnRequest request =
        Contest.ifCreatedAt(key, 0)
            .addSuccess(Contest.put(key, value, lease))
            .addSuccess(contest.first())
            .addFailure(Contest.read(key))
            .addFailure(contest.first())
            .build();
    return client.txn(request).thenApply(this::entered);
  }

  private Entry entered(TxnResponse response) {
    KeyValue existing = response.getSucceeded() ? null : range(response, 0).getKvs(0);
    revision = existing == null ? response.getHeader().getRevision() : existing.getCreateRevision();
    RangeResponse first = range(response, 1);
    boolean owns = first.getKvsCount() == 0 || first.getKvs(0).getCreateRevision() == revision;
    return new Entry(response.getHeader(), existing, owns);
  }

  private static RangeResponse range(TxnResponse response, int index) {
    return response.getResponses(index).getResponseRange();
  }

  /// Completes when nobody is left who came before, with the header of the read that found so.
  CompletableFuture<ResponseHeader> awaitTurn() {
    if (cancelled) {
      return CompletableFuture.failedFuture(cancellation());
    }
    // One read for both, so that they are of one revision.
    TxnRequest request =
        TxnRequest.newBuilder()
            .addSuccess(Contest.read(key))
            .addSuccess(contest.lastBefore(revision))
            .build();
    return client
        .txn(request)
        .thenCompose(
            response -> {
              RangeResponse own = range(response, 0);
              if (own.getKvsCount() == 0 || own.getKvs(0).getCreateRevision() != revision) {
                return CompletableFuture.failedFuture(expired);
              }
              RangeResponse before = range(response, 1);
              if (before.getKvsCount() == 0) {
                return CompletableFuture.completedFuture(response.getHeader());
              }
              ByteString next = before.getKvs(0).getKey();
              return awaitDelete(next, response.getHeader().getRevision() + 1)
                  .thenCompose(_ -> awaitTurn());
            });
  }

  /// Completes when `other` or the own key was deleted, or when that can only be found out by
  /// reading again.
  private CompletableFuture<Void> awaitDelete(ByteString other, long fromRevision) {
    CompletableFuture<Void> deleted = new CompletableFuture<>();
    change = deleted;
    if (cancelled) {
      deleted.completeExceptionally(cancellation());
      return deleted;
    }
    watching =
        client.watch(
            List.of(deletes(other, fromRevision), deletes(key, fromRevision)),
            new RecipeClient.Listener() {
              @Override
              public void received(WatchResponse response) {
                // Cancelled: the revision was compacted meanwhile.
                if (response.getCanceled() || hasDelete(response)) {
                  closeWatch();
                  deleted.complete(null);
                }
              }

              @Override
              public void ended(EtcdException why) {
                watching = null;
                deleted.completeExceptionally(why);
              }
            });
    return deleted;
  }

  private static boolean hasDelete(WatchResponse response) {
    return response.getEventsList().stream()
        .anyMatch(event -> event.getType() == Event.EventType.DELETE);
  }

  private static WatchCreateRequest deletes(ByteString key, long fromRevision) {
    return WatchCreateRequest.newBuilder()
        .setKey(key)
        .setStartRevision(fromRevision)
        .addFilters(WatchCreateRequest.FilterType.NOPUT)
        .build();
  }

  private void closeWatch() {
    RecipeClient.Watching open = watching;
    watching = null;
    if (open != null) {
      open.close();
    }
  }

  /// Nobody waits for its turn any more. What it does at the moment fails, now or when the answer
  /// that it waits for is there.
  void cancel() {
    cancelled = true;
    closeWatch();
    change.completeExceptionally(cancellation());
  }

  boolean isCancelled() {
    return cancelled;
  }

  static EtcdException cancellation() {
    return new EtcdException(RpcError.Code.CANCELED, "context canceled");
  }

  /// Gives its place up, if it has one (CONC-15, CONC-28), and then fails with `failure`. A client
  /// that was told sooner could ask again and win with the key that is about to be deleted. A key
  /// that cannot be deleted goes with its lease.
  <R> CompletableFuture<R> leaveAndFail(Throwable failure) {
    CompletableFuture<R> failed = CompletableFuture.failedFuture(failure);
    if (revision == 0) {
      return failed;
    }
    return client
        .txn(Contest.ifCreatedAt(key, revision).addSuccess(Contest.delete(key)).build())
        .thenCompose(_ -> failed)
        .exceptionallyCompose(_ -> failed);
  }
}
