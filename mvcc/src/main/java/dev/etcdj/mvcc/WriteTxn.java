package dev.etcdj.mvcc;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.mvcc.txn.Txn;
import dev.etcdj.mvcc.txn.TxnOp;

/// One write under one main revision. Apply loop only. Either [#commit] or [#abandon] ends it; a
/// refusal (an [dev.etcdj.proto.status.EtcdException]) is thrown before anything was changed.
public interface WriteTxn {
  /// The write batch that the changes go into. The apply loop adds consistent_index and its own
  /// records.
  WriteBatch batch();

  /// @throws dev.etcdj.proto.status.EtcdException LEASE_NOT_FOUND, KEY_NOT_FOUND (KV-66)
  OpResult.Put put(TxnOp.Put put);

  OpResult.DeleteRange deleteRange(TxnOp.DeleteRange delete);

  /// Deletes a key that is attached to no lease, if it exists.
  void deleteDetached(ByteString key);

  /// Runs checks on the taken path first, then its operations in order (KV-88, KV-91).
  ///
  /// @throws dev.etcdj.proto.status.EtcdException with nothing changed
  OpResult.Nested txn(Txn txn);

  /// Revision of the last commit before this write, or the new one once something changed.
  long revision();

  /// Whether the results so far lack key-values, because those exceed
  /// [KvStore.Options#maxResultBytes]. The changes are complete all the same.
  boolean isResultTooLarge();

  /// Publishes the write batch, then the new revision to readers, then the events to the sink.
  ///
  /// @return the write batch's position
  long commit();

  /// Ends the write without any effect; legal only while nothing was changed.
  void abandon();
}
