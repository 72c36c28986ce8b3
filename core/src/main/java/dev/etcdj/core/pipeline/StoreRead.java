package dev.etcdj.core.pipeline;

import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.core.statemachine.wire.PagedReplies;
import dev.etcdj.core.statemachine.wire.Replies;
import dev.etcdj.core.statemachine.wire.ResponseHeaders;
import dev.etcdj.mvcc.PagedRange;
import dev.etcdj.mvcc.RangeView;
import dev.etcdj.mvcc.TxnView;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.mvcc.txn.RangeResult;
import dev.etcdj.mvcc.txn.Txn;
import dev.etcdj.proto.wire.WireMessage;
import java.util.function.Consumer;

/// A request that only reads keys. Its response can be built in three ways, and
/// [UnaryPermit#execute] chooses the way. In the server, `ReadScheduler` makes the choice, roughly
/// as follows:
///
/// - [#copy] for a few keys. It runs on the event loop, or on a worker thread if the store is too
///   large for the page cache.
/// - [#inPlace] for many keys. It runs on a worker thread.
/// - [#inPages] for many keys if memory is short. It also runs on a worker thread.
///
/// The methods may be called on any thread, and more than once. They block if the data has to be
/// read from the disk. Each method throws `ReadTooLargeException` if it needs more than `maxBytes`
/// of heap, and `AUTH_OLD_REVISION` if users or roles have changed since `principal` was authorized
/// (KV-50).
public sealed interface StoreRead {
  /// Returns a response that holds a copy of the key-values on the heap.
  WireMessage copy(AuthInfo principal, long maxBytes);

  /// Passes to `send` a response that refers to the key-values in the store, without copying them.
  /// The response is valid only while `send` runs, because the read transaction is closed
  /// afterwards.
  void inPlace(AuthInfo principal, long maxBytes, Consumer<WireMessage> send);

  /// Returns a response whose size is known, but which holds no key-values yet. The key-values are
  /// read from the store in small batches (pages) while the response is written to the client.
  PagedReplies.Reply inPages(AuthInfo principal, long maxBytes);

  /// A `Range` request.
  record OfRange(ReplicatedState state, ResponseHeaders headers, RangeQuery query)
      implements StoreRead {
    @Override
    public WireMessage copy(AuthInfo principal, long maxBytes) {
      RangeResult result = state.kv().range(query, maxBytes);
      Access.requireCurrentAuthRevision(principal, state);
      return new Replies.Range(headers.encode(result.revision()), result);
    }

    @Override
    public void inPlace(AuthInfo principal, long maxBytes, Consumer<WireMessage> send) {
      try (RangeView range = state.kv().openRange(query, maxBytes)) {
        Access.requireCurrentAuthRevision(principal, state);
        send.accept(new Replies.RangeInPlace(headers.encode(range.revision()), range));
      }
    }

    @Override
    public PagedReplies.Reply inPages(AuthInfo principal, long maxBytes) {
      PagedRange range = state.kv().pageRange(query, maxBytes);
      Access.requireCurrentAuthRevision(principal, state);
      return PagedReplies.range(headers.encode(range.revision()), range);
    }
  }

  /// A `Txn` request whose operations are all ranges.
  record OfTxn(ReplicatedState state, ResponseHeaders headers, Txn txn) implements StoreRead {
    @Override
    public WireMessage copy(AuthInfo principal, long maxBytes) {
      OpResult.Nested result = state.kv().readOnlyTxn(txn, maxBytes);
      Access.requireCurrentAuthRevision(principal, state);
      return new Replies.Txn(headers.encode(result.revision()), result);
    }

    @Override
    public void inPlace(AuthInfo principal, long maxBytes, Consumer<WireMessage> send) {
      try (TxnView result = state.kv().openTxn(txn, maxBytes)) {
        Access.requireCurrentAuthRevision(principal, state);
        send.accept(new Replies.Txn(headers.encode(result.revision()), result));
      }
    }

    @Override
    public PagedReplies.Reply inPages(AuthInfo principal, long maxBytes) {
      PagedRange.Txn result = state.kv().pageTxn(txn, maxBytes);
      Access.requireCurrentAuthRevision(principal, state);
      return PagedReplies.txn(headers.encode(result.revision()), result);
    }
  }
}
