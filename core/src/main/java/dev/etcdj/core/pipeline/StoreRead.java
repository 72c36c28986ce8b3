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

/// A request that only reads keys. It can build its response in three ways, and the call's
/// [UnaryPermit] chooses one by the size of the read. The methods may be called on any thread, and
/// more than once. They block if the store's pages are not in memory.
///
/// Each method throws `ReadTooLargeException` if it needs more than `maxBytes` of heap. It throws
/// `AUTH_OLD_REVISION` if users or roles have changed since `principal` was authorized (KV-50).
public sealed interface StoreRead {
  /// Copies the key-values to the heap.
  WireMessage copy(AuthInfo principal, long maxBytes);

  /// Leaves the key-values in the store's read transaction, which is open while `send` runs.
  void inPlace(AuthInfo principal, long maxBytes, Consumer<WireMessage> send);

  /// Only measures the response. Its key-values are read page by page when it is written.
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
