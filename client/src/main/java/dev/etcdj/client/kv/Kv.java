package dev.etcdj.client.kv;

import com.google.protobuf.ByteString;
import dev.etcdj.client.internal.Calls;
import dev.etcdj.client.internal.Errors;
import dev.etcdj.client.internal.OwnDeletions;
import dev.etcdj.client.internal.Retry;
import dev.etcdj.client.transport.CallSettings;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.client.transport.UnknownOutcomeException;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Reads and writes keys. Futures complete on an event loop, and fail with `EtcdException`.
///
/// A read is retried if a member is unavailable. A write is retried only if it was certainly not
/// applied. If it may have been applied, it fails with `UnknownOutcomeException`.
///
/// ```java
/// client.kv().put(key, value).thenCompose(put -> client.kv().get(key)).thenAccept(this::show);
/// ```
///
/// Thread: safe.
public final class Kv {
  private final Calls calls;

  /// Creates the API for `Client.kv`.
  ///
  /// @hidden
  public Kv(Calls calls) {
    this.calls = calls;
  }

  /// Returns a view of this API with other settings.
  public Kv with(CallSettings settings) {
    return new Kv(calls.with(settings));
  }

  /// Reads a range.
  public CompletableFuture<GetResponse> get(GetRequest request) {
    return callsFor(request)
        .unary(KVGrpc.getRangeMethod(), KvCodec.range(request), Retry.READ, KvCodec::got);
  }

  /// Reads one key.
  public CompletableFuture<GetResponse> get(ByteString key) {
    return get(GetRequest.of(KeyRange.single(key)));
  }

  /// Reads a range that the member streams in chunks, and returns all of it. The member holds one
  /// chunk at a time, so a large range costs it little memory. A broken call is not retried. A
  /// request with a custom order or revision bounds is sent as a plain get. etcd older than 3.7
  /// returns UNIMPLEMENTED.
  public CompletableFuture<GetResponse> getStreamed(GetRequest request) {
    if (!request.sort().equals(GetRequest.Sort.NATURAL)
        || !request.bounds().equals(GetRequest.RevisionBounds.NONE)) {
      return get(request);
    }
    return calls.loggedIn(() -> StreamedGet.start(callsFor(request), KvCodec.range(request)));
  }

  /// Sets a key.
  public CompletableFuture<PutResponse> put(PutRequest request) {
    return callsFor(request).unary(KVGrpc.getPutMethod(), KvCodec.put(request), KvCodec::put);
  }

  /// Sets a key.
  public CompletableFuture<PutResponse> put(ByteString key, ByteString value) {
    return put(PutRequest.of(key, value));
  }

  /// Deletes a range.
  public CompletableFuture<DeleteResponse> delete(DeleteRequest request) {
    return countingDeletions(
        List.of(request),
        List.of(),
        deleted -> true,
        () ->
            callsFor(request)
                .unary(KVGrpc.getDeleteRangeMethod(), KvCodec.delete(request), KvCodec::deleted));
  }

  /// Runs a transaction.
  public CompletableFuture<TxnResponse> txn(TxnRequest request) {
    Retry retry = request.readOnly() ? Retry.READ : Retry.WRITE;
    return countingDeletions(
        request.success(),
        request.failure(),
        TxnResponse::succeeded,
        () ->
            callsFor(request)
                .unary(KVGrpc.getTxnMethod(), KvCodec.txn(request), retry, KvCodec::txn));
  }

  /// Counts the deletions of both branches before the request is sent, and takes back those that
  /// have certainly not run.
  private <T> CompletableFuture<T> countingDeletions(
      List<Op> success,
      List<Op> failure,
      Predicate<T> succeeded,
      Supplier<CompletableFuture<T>> send) {
    List<AtomicInteger> onSuccess = count(success, new ArrayList<>());
    List<AtomicInteger> onFailure = count(failure, new ArrayList<>());
    CompletableFuture<T> sent = send.get();
    if (!onSuccess.isEmpty() || !onFailure.isEmpty()) {
      var unused =
          sent.whenComplete(
              (response, error) -> {
                if (error == null) {
                  (succeeded.test(response) ? onFailure : onSuccess)
                      .forEach(AtomicInteger::decrementAndGet);
                } else if (!sent.isCancelled()
                    && !(Errors.of(error) instanceof UnknownOutcomeException)) {
                  onSuccess.forEach(AtomicInteger::decrementAndGet);
                  onFailure.forEach(AtomicInteger::decrementAndGet);
                }
              });
    }
    return sent;
  }

  private List<AtomicInteger> count(List<Op> ops, List<AtomicInteger> counted) {
    for (Op op : ops) {
      if (op instanceof DeleteRequest delete) {
        for (AtomicInteger count :
            ownDeletions().within(delete.range().key(), delete.range().end())) {
          count.incrementAndGet();
          counted.add(count);
        }
      } else if (op instanceof TxnRequest nested) {
        count(nested.failure(), count(nested.success(), counted));
      }
    }
    return counted;
  }

  /// Returns the counters that all APIs of this client share.
  ///
  /// @hidden
  public OwnDeletions ownDeletions() {
    return calls.transport().ownDeletions();
  }

  /// Discards the history older than `revision`.
  ///
  /// @param physical whether to wait until the old values are deleted from the store
  public CompletableFuture<CompactResponse> compact(long revision, boolean physical) {
    return calls
        .needingLeader()
        .unary(
            KVGrpc.getCompactMethod(),
            CompactionRequest.newBuilder().setRevision(revision).setPhysical(physical).build(),
            wire -> new CompactResponse(ResponseHeader.of(wire.getHeader())));
  }

  private Calls callsFor(Op request) {
    return isSerializable(request) ? calls : calls.needingLeader();
  }

  private static boolean isSerializable(Op request) {
    if (request instanceof TxnRequest txn) {
      return txn.success().stream().allMatch(Kv::isSerializable)
          && txn.failure().stream().allMatch(Kv::isSerializable);
    }
    return request instanceof GetRequest get && get.serializable();
  }
}
