package dev.etcdj.etcdutl.undo;

import dev.etcdj.client.kv.Compare;
import dev.etcdj.client.kv.DeleteRequest;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.kv.Op;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.kv.TxnRequest;
import dev.etcdj.etcdutl.undo.UndoListener.Outcome;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Writes a plan to the cluster, one transaction at a time. A transaction compares the revision of
/// each of its keys. If it fails, its halves are tried, down to the keys that are the cause.
public final class PlanWriter {
  /// A sixth of the default `--max-request-bytes`.
  private static final long BATCH_BYTES = 256 << 10;

  private final LiveCluster cluster;
  private final UndoListener listener;

  /// The default `--max-txn-ops`, until the cluster refuses that many.
  private int batchKeys = 128;

  public PlanWriter(LiveCluster cluster, UndoListener listener) {
    this.cluster = cluster;
    this.listener = listener;
  }

  /// @throws EtcdException if the cluster stays unavailable or refuses writes. The last transaction
  ///     may have been applied, although the listener has not been told.
  public void write(Path plan) throws IOException {
    try (PlanFile.Input changes = new PlanFile.Input(plan)) {
      List<KeyChange> batch = new ArrayList<>();
      long bytes = 0;
      for (KeyChange change = changes.next(); change != null; change = changes.next()) {
        batch.add(change);
        // The old value is not sent, but it takes memory.
        bytes +=
            2L * change.key().size()
                + change.before().value().size()
                + change.after().value().size();
        if (batch.size() >= batchKeys || bytes >= BATCH_BYTES) {
          write(batch);
          batch.clear();
          bytes = 0;
        }
      }
      if (!batch.isEmpty()) {
        write(batch);
      }
    }
  }

  private void write(List<KeyChange> batch) {
    Outcome outcome = commit(batch);
    if (outcome == Outcome.ACCEPTED) {
      batch.forEach(change -> listener.on(outcome, change));
    } else if (batch.size() > 1) {
      write(batch.subList(0, batch.size() / 2));
      write(batch.subList(batch.size() / 2, batch.size()));
    } else {
      // An attempt whose response was lost may have written the key.
      KeyChange change = batch.getFirst();
      List<KeyValue> found = cluster.get(GetRequest.of(KeyRange.single(change.key()))).kvs();
      KeyValue state = found.isEmpty() ? KeyChange.absent(change.key()) : found.getFirst();
      listener.on(change.isDoneIn(state) ? Outcome.ACCEPTED : outcome, change);
    }
  }

  private Outcome commit(List<KeyChange> batch) {
    TxnRequest request =
        new TxnRequest(
            batch.stream().map(PlanWriter::guard).toList(),
            batch.stream().map(PlanWriter::operation).toList(),
            List.of());
    try {
      return cluster.commit(request) ? Outcome.ACCEPTED : Outcome.CONFLICT;
    } catch (EtcdException e) {
      if (LiveCluster.is(e, RpcError.LEASE_NOT_FOUND)) {
        return Outcome.LEASE_ENDED;
      }
      if (LiveCluster.is(e, RpcError.TOO_MANY_OPS)) {
        batchKeys = Math.max(1, batch.size() / 2);
      } else if (!LiveCluster.isTooLarge(e)) {
        throw e;
      }
      return Outcome.TOO_LARGE;
    }
  }

  private static Compare guard(KeyChange change) {
    return Compare.key(
        change.key(),
        Compare.Relation.EQUAL,
        new Compare.ModRevision(change.before().modRevision()));
  }

  private static Op operation(KeyChange change) {
    return change.kind() == KeyChange.Kind.DELETE
        ? DeleteRequest.of(KeyRange.single(change.key()))
        : PutRequest.of(change.key(), change.after().value()).withLease(change.after().lease());
  }
}
