package dev.etcdj.client.concurrency;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.Compare;
import dev.etcdj.client.kv.DeleteRequest;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.GetRequest.RevisionBounds;
import dev.etcdj.client.kv.GetRequest.SortOrder;
import dev.etcdj.client.kv.GetRequest.SortTarget;
import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.kv.Op;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.kv.TxnRequest;
import dev.etcdj.client.kv.TxnResponse;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.client.watch.Event;
import dev.etcdj.client.watch.WatchRequest;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.client.watch.Watcher;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/// One's own part in a contest (CONC-4, CONC-6, CONC-10, CONC-12, CONC-14, CONC-25).
///
/// A request that timed out can still be applied later. So each change compares the key's mod
/// revision, and each [#enter] raises it: a late request cannot undo a newer one.
final class ContestEntry {
  private final LeaseSession session;
  private final KeyRange contest;
  private final ByteString key;
  private final String kind;

  /// Completed and replaced by [#leave], which ends the attempts made before it.
  private final AtomicReference<CompletableFuture<Void>> leaving =
      new AtomicReference<>(new CompletableFuture<>());

  /// The last request that creates the key; read by whoever calls [#leave].
  private volatile CompletableFuture<?> entering = CompletableFuture.completedFuture(null);

  /// The key's mod revision after the last write of this handle. A wrong one costs a round trip.
  private volatile long lastWritten = Long.MAX_VALUE;

  /// @param kind begins the text of errors
  ContestEntry(LeaseSession session, ByteString name, String kind) {
    this.session = session;
    this.contest = contest(name);
    this.key = name.concat(ByteString.copyFromUtf8("/" + Long.toHexString(session.leaseId())));
    this.kind = kind;
  }

  /// The keys of all who take part.
  static KeyRange contest(ByteString name) {
    return KeyRange.prefix(name.concat(ByteString.copyFromUtf8("/")));
  }

  /// Asks for the key that wins.
  static GetRequest oldest(KeyRange contest) {
    return GetRequest.of(contest).withSort(SortOrder.ASCEND, SortTarget.CREATE).withLimit(1);
  }

  /// Takes part with `value`, and waits until it is its turn.
  CompletableFuture<Ownership> enter(ByteString value) {
    CompletableFuture<Void> left = Objects.requireNonNull(leaving.get());
    CompletableFuture<TxnResponse> sent = createOrRewrite(value);
    entering = sent;
    return sent.thenCompose(response -> placed(response, left));
  }

  /// A key of an earlier attempt keeps its place, and gets the new value (CONC-25).
  private CompletableFuture<TxnResponse> createOrRewrite(ByteString value) {
    TxnRequest enter =
        new TxnRequest(
            List.of(Compare.key(key, Compare.Relation.EQUAL, new Compare.CreateRevision(0))),
            List.of(put(value), oldest(contest)),
            List.of(GetRequest.of(KeyRange.single(key)), oldest(contest)));
    return write(enter).thenCompose(response -> rewriteIfFound(response, value));
  }

  private CompletableFuture<TxnResponse> rewriteIfFound(TxnResponse entered, ByteString value) {
    if (entered.succeeded()) {
      return CompletableFuture.completedFuture(entered);
    }
    return changeAt(found(entered).getFirst().modRevision(), put(value))
        .thenCompose(
            rewrite ->
                rewrite.succeeded()
                    ? CompletableFuture.completedFuture(entered)
                    : createOrRewrite(value));
  }

  private CompletableFuture<Ownership> placed(TxnResponse response, CompletableFuture<Void> left) {
    if (left.isDone()) {
      return CompletableFuture.failedFuture(RpcError.CONTEXT_CANCELED.exception());
    }
    KeyValue oldest = ((GetResponse) response.responses().get(1)).kvs().getFirst();
    long mine =
        response.responses().getFirst() instanceof GetResponse again
            ? again.kvs().getFirst().createRevision()
            : response.header().revision();
    if (oldest.createRevision() == mine) {
      return CompletableFuture.completedFuture(new Ownership(key, mine, response.header()));
    }
    return turn(mine, left)
        .thenCompose(gone -> session.kv().get(key))
        .thenCompose(own -> confirmed(own, mine));
  }

  /// The lease may have ended while it waited, or the key was deleted and has queued up again.
  private CompletableFuture<Ownership> confirmed(GetResponse own, long mine) {
    if (own.kvs().isEmpty() || own.kvs().getFirst().createRevision() != mine) {
      return CompletableFuture.failedFuture(
          new EtcdException(RpcError.Code.UNKNOWN, kind + ": session is expired"));
    }
    return CompletableFuture.completedFuture(new Ownership(key, mine, own.header()));
  }

  /// Waits for those before it, the nearest first: so one that leaves wakes one other, not all.
  private CompletableFuture<ResponseHeader> turn(long mine, CompletableFuture<Void> left) {
    GetRequest before =
        GetRequest.of(contest)
            .withSort(SortOrder.DESCEND, SortTarget.CREATE)
            .withLimit(1)
            .withBounds(new RevisionBounds(0, 0, 0, mine - 1));
    return session
        .kv()
        .get(before)
        .thenCompose(
            found ->
                found.kvs().isEmpty()
                    ? CompletableFuture.completedFuture(found.header())
                    : deletion(found, left).thenCompose(gone -> turn(mine, left)));
  }

  private CompletableFuture<WatchResponse> deletion(
      GetResponse found, CompletableFuture<Void> left) {
    KeyRange one = KeyRange.single(found.kvs().getFirst().key());
    Watcher watcher =
        session.watch().start(WatchRequest.of(one).from(found.header().revision() + 1));
    var unused = left.thenRun(watcher::close);
    return deletion(watcher).whenComplete((gone, error) -> watcher.close());
  }

  private static CompletableFuture<WatchResponse> deletion(Watcher watcher) {
    return watcher
        .next()
        .thenCompose(
            response ->
                switch (response) {
                  case WatchResponse.Events events
                      when events.events().stream()
                          .anyMatch(event -> event.type() == Event.Type.DELETE) ->
                      CompletableFuture.completedFuture(response);
                  case WatchResponse.Events ignored -> deletion(watcher);
                  case WatchResponse.Progress ignored -> deletion(watcher);
                  // The deletion may have been missed: the caller reads the queue again.
                  case WatchResponse.Compacted ignored ->
                      CompletableFuture.completedFuture(response);
                  case WatchResponse.Refused refused ->
                      CompletableFuture.failedFuture(
                          new EtcdException(RpcError.Code.UNKNOWN, refused.reason()));
                  case WatchResponse.Failed failed ->
                      CompletableFuture.failedFuture(failed.error());
                  case WatchResponse.Closed ignored ->
                      CompletableFuture.failedFuture(RpcError.CONTEXT_CANCELED.exception());
                });
  }

  /// Announces another value, as long as the key is there.
  CompletableFuture<ResponseHeader> proclaim(ByteString value) {
    return changeIfPresent(lastWritten, put(value))
        .thenCompose(
            response ->
                response.succeeded()
                    ? CompletableFuture.completedFuture(response.header())
                    : CompletableFuture.failedFuture(
                        new EtcdException(RpcError.Code.UNKNOWN, kind + ": not leader")));
  }

  /// The key that wins now.
  CompletableFuture<Optional<KeyValue>> winner() {
    return session.kv().get(oldest(contest)).thenApply(found -> found.kvs().stream().findFirst());
  }

  /// Takes part no longer, whether it waits or has won.
  CompletableFuture<ResponseHeader> leave() {
    leaving.getAndSet(new CompletableFuture<>()).complete(null);
    // A deletion that overtook the creation, by way of another member, would leave the key behind.
    return entering
        .handle((entered, error) -> DeleteRequest.of(KeyRange.single(key)))
        .thenCompose(delete -> changeIfPresent(lastWritten, delete))
        .thenApply(deleted -> deleted.header());
  }

  private PutRequest put(ByteString value) {
    return PutRequest.of(key, value).withLease(session.leaseId());
  }

  /// Tries until the change succeeds or the key is gone.
  private CompletableFuture<TxnResponse> changeIfPresent(long modRevision, Op change) {
    return changeAt(modRevision, change)
        .thenCompose(
            response ->
                response.succeeded() || found(response).isEmpty()
                    ? CompletableFuture.completedFuture(response)
                    : changeIfPresent(found(response).getFirst().modRevision(), change));
  }

  private CompletableFuture<TxnResponse> changeAt(long modRevision, Op change) {
    return write(
        new TxnRequest(
            List.of(Compare.key(key, Compare.Relation.EQUAL, new Compare.ModRevision(modRevision))),
            List.of(change),
            List.of(GetRequest.of(KeyRange.single(key)))));
  }

  private CompletableFuture<TxnResponse> write(TxnRequest request) {
    return session
        .kv()
        .txn(request)
        .thenApply(
            response -> {
              if (response.succeeded()) {
                lastWritten = response.header().revision();
              }
              return response;
            });
  }

  /// The key, if it exists, as a transaction read it after its comparison failed.
  private static List<KeyValue> found(TxnResponse failed) {
    return ((GetResponse) failed.responses().getFirst()).kvs();
  }
}
