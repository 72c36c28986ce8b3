package dev.etcdj.client.concurrency;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.Compare;
import dev.etcdj.client.kv.DeleteRequest;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.kv.Op;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.kv.TxnRequest;
import dev.etcdj.client.kv.TxnResponse;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.client.transport.UnknownOutcomeException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// The writes to one session's key in the queue of a lock or an election (CONC-4, CONC-25).
///
/// Each write is repeatable, because it has a condition that its own effect makes false. A change
/// compares the mod revision, so one that arrives late cannot undo a newer one. Only a late
/// creation can take effect after the key was deleted; see [#mayBeLeftOver].
///
/// Thread: one operation at a time, in the order of [ContestEntry]. Its timer reads the volatile
/// fields.
final class ContestKey {
  /// How long a request may be under way. Linux retransmits for about this time.
  private static final long MAX_DELAY_NANOS = TimeUnit.MINUTES.toNanos(15);

  private final LeaseSession session;
  private final KeyRange contest;
  private final ByteString key;

  /// The newest mod revision that was seen. No request under way compares a later one.
  private long modRevision = -1;

  /// The revision at which the key was last deleted; 0 once it has been created again. If a key
  /// from before then exists, a restore has brought it back.
  private volatile long deletedRevision;

  private volatile boolean deletionPending;
  private volatile long lostCreationNanos = System.nanoTime() - MAX_DELAY_NANOS;

  /// A place in the queue.
  ///
  /// @param first whether no older key existed at the revision of `header`
  record Place(long createRevision, boolean first, ResponseHeader header) {}

  ContestKey(LeaseSession session, ByteString name, long deletedRevision) {
    this.deletedRevision = deletedRevision;
    this.session = session;
    this.contest = contest(name);
    this.key = name.concat(suffix(session));
  }

  /// Returns what follows the name in each key of `session`.
  static ByteString suffix(LeaseSession session) {
    return ByteString.copyFromUtf8("/" + Long.toHexString(session.leaseId()));
  }

  long deletedRevision() {
    return deletedRevision;
  }

  /// Returns the range of all keys in the queue `name`.
  static KeyRange contest(ByteString name) {
    return KeyRange.prefix(name.concat(ByteString.copyFromUtf8("/")));
  }

  /// Returns the request for the holder's key.
  static GetRequest oldest(KeyRange contest) {
    return GetRequest.of(contest)
        .withSort(GetRequest.SortOrder.ASCEND, GetRequest.SortTarget.CREATE)
        .withLimit(1);
  }

  ByteString bytes() {
    return key;
  }

  /// Returns whether the key may exist, now or later, although [#delete] was the last operation.
  boolean mayBeLeftOver() {
    return deletionPending || System.nanoTime() - lostCreationNanos < MAX_DELAY_NANOS;
  }

  boolean isDeletionPending() {
    return deletionPending;
  }

  /// Creates the key. If it exists, it keeps its place and gets the new value.
  CompletableFuture<Place> create(ByteString value) {
    if (deletionPending) {
      // A new acquisition must not inherit the place and the fencing token of the last one.
      return delete().thenCompose(deleted -> create(value));
    }
    return LeaseSession.repeatable(() -> sendCreation(value))
        .thenCompose(response -> created(response, value));
  }

  private CompletableFuture<TxnResponse> sendCreation(ByteString value) {
    TxnRequest request =
        new TxnRequest(
            List.of(Compare.key(key, Compare.Relation.EQUAL, new Compare.CreateRevision(0))),
            List.of(put(value), oldest(contest)),
            List.of(GetRequest.of(KeyRange.single(key)), oldest(contest)));
    return session
        .kv()
        .txn(request)
        .whenComplete(
            (response, error) -> {
              if (error instanceof UnknownOutcomeException) {
                lostCreationNanos = System.nanoTime();
              }
            });
  }

  private CompletableFuture<Place> created(TxnResponse response, ByteString value) {
    boolean first =
        ((GetResponse) response.responses().getLast()).kvs().getFirst().key().equals(key);
    if (!response.succeeded() && found(response).getFirst().createRevision() <= deletedRevision) {
      deletionPending = true;
      return create(value);
    }
    deletedRevision = 0;
    if (response.succeeded()) {
      modRevision = response.header().revision();
      return CompletableFuture.completedFuture(new Place(modRevision, first, response.header()));
    }
    Place place = new Place(found(response).getFirst().createRevision(), first, response.header());
    return update(place.createRevision(), value)
        .thenCompose(
            updated ->
                updated.isPresent() ? CompletableFuture.completedFuture(place) : create(value));
  }

  /// Sets the value of the key that was created at `createRevision`.
  ///
  /// @return empty if that key is gone
  CompletableFuture<Optional<ResponseHeader>> update(long createRevision, ByteString value) {
    return change(
            put(value),
            Compare.key(key, Compare.Relation.EQUAL, new Compare.CreateRevision(createRevision)))
        .thenCompose(
            response -> {
              if (!response.succeeded()) {
                List<KeyValue> found = found(response);
                if (found.isEmpty() || found.getFirst().createRevision() != createRevision) {
                  return CompletableFuture.completedFuture(Optional.empty());
                }
                // An equal value comes from an attempt whose response was lost.
                if (!found.getFirst().value().equals(value)) {
                  return update(createRevision, value);
                }
              }
              return CompletableFuture.completedFuture(Optional.of(response.header()));
            });
  }

  /// Deletes the key if it exists.
  CompletableFuture<ResponseHeader> delete() {
    deletionPending = true;
    return change(DeleteRequest.of(KeyRange.single(key)))
        .thenCompose(
            response -> {
              if (!response.succeeded() && !found(response).isEmpty()) {
                return delete();
              }
              deletedRevision = response.header().revision();
              deletionPending = false;
              return CompletableFuture.completedFuture(response.header());
            });
  }

  private CompletableFuture<TxnResponse> change(Op change, Compare... moreConditions) {
    List<Compare> conditions = new ArrayList<>(List.of(moreConditions));
    conditions.add(Compare.key(key, Compare.Relation.EQUAL, new Compare.ModRevision(modRevision)));
    TxnRequest request =
        new TxnRequest(conditions, List.of(change), List.of(GetRequest.of(KeyRange.single(key))));
    return LeaseSession.repeatable(() -> session.kv().txn(request))
        .thenApply(
            response -> {
              if (response.succeeded()) {
                modRevision = response.header().revision();
              } else if (!found(response).isEmpty()) {
                modRevision = found(response).getFirst().modRevision();
              }
              return response;
            });
  }

  private PutRequest put(ByteString value) {
    return PutRequest.of(key, value).withLease(session.leaseId());
  }

  /// Returns the key, if it exists, as a transaction read it after its comparison failed.
  private static List<KeyValue> found(TxnResponse failed) {
    return ((GetResponse) failed.responses().getFirst()).kvs();
  }
}
