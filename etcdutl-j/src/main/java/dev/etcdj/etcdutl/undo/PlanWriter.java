package dev.etcdj.etcdutl.undo;

import dev.etcdj.client.kv.Compare;
import dev.etcdj.client.kv.DeleteRequest;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.kv.Op;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.kv.TxnRequest;
import dev.etcdj.client.kv.TxnResponse;
import dev.etcdj.etcdutl.undo.UndoListener.Outcome;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Writes a plan to the cluster, with one transaction for each key and a batch of them in flight.
///
/// Kubernetes takes a key's revision as the object's resourceVersion, and an informer resumes its
/// watch after the last one that it saw. It would miss the other objects of a shared revision.
public final class PlanWriter {
  private static final int BATCH_KEYS = 128;
  private static final long BATCH_BYTES = 1 << 20;

  private final LiveCluster cluster;
  private final UndoListener listener;

  public PlanWriter(LiveCluster cluster, UndoListener listener) {
    this.cluster = cluster;
    this.listener = listener;
  }

  /// @param kept the plans with these changes that can be resumed; each gets a [PlanProgress] and
  ///     [PlanWrites]
  /// @throws EtcdException if the cluster stays unavailable or refuses writes. Keys of the last
  ///     batch may have been written, although the listener has not been told.
  public void write(Path plan, Path... kept) throws IOException {
    try (PlanFile.Input changes = new PlanFile.Input(plan)) {
      long revision = cluster.header(changes.prefix).revision();
      List<KeyChange> batch = new ArrayList<>();
      long bytes = 0;
      for (KeyChange change = changes.next(); change != null; change = changes.next()) {
        batch.add(change);
        // The old value is not sent, but it takes memory.
        bytes +=
            2L * change.key().size()
                + change.before().value().size()
                + change.after().value().size();
        if (batch.size() >= BATCH_KEYS || bytes >= BATCH_BYTES) {
          write(batch, revision, kept);
          batch.clear();
          bytes = 0;
        }
      }
      if (!batch.isEmpty()) {
        write(batch, revision, kept);
      }
    }
  }

  private void write(List<KeyChange> batch, long revision, Path[] kept) throws IOException {
    for (Path plan : kept) {
      new PlanProgress(revision, batch.getLast().key()).addTo(plan);
    }
    List<Sent> sent =
        batch.stream().map(change -> new Sent(change, cluster.send(request(change)))).toList();
    // No request is in flight any more when a failure ends the run.
    List<Sent> failed = new ArrayList<>();
    PlanWrites writes = new PlanWrites();
    for (Sent one : sent) {
      TxnResponse response = one.response.exceptionally(_ -> null).join();
      if (response != null) {
        writes.add(
            one.change.key(),
            response.succeeded() ? response.header().revision() : PlanWrites.NOT_WRITTEN);
      }
      if (response != null && response.succeeded()) {
        listener.on(Outcome.ACCEPTED, one.change);
      } else {
        failed.add(one);
      }
    }
    for (Path plan : kept) {
      writes.appendTo(plan);
    }
    for (Sent one : failed) {
      Outcome outcome = finish(one);
      listener.on(
          outcome == Outcome.ACCEPTED ? outcome : readOutcome(one.change, outcome), one.change);
    }
  }

  private record Sent(KeyChange change, CompletableFuture<TxnResponse> response) {}

  private Outcome finish(Sent sent) {
    boolean isRepeatable = sent.change.isRepeatable();
    try {
      return cluster.finish(request(sent.change), sent.response, isRepeatable)
          ? Outcome.ACCEPTED
          : Outcome.CONFLICT;
    } catch (EtcdException e) {
      if (LiveCluster.is(e, RpcError.LEASE_NOT_FOUND)) {
        return Outcome.LEASE_ENDED;
      }
      if (LiveCluster.isTooLarge(e)) {
        return Outcome.TOO_LARGE;
      }
      if (!isRepeatable && LiveCluster.isOutcomeUnknown(e)) {
        return Outcome.UNKNOWN;
      }
      throw e;
    }
  }

  /// An attempt whose response was lost may have written the key.
  private Outcome readOutcome(KeyChange change, Outcome failure) {
    List<KeyValue> found = cluster.get(GetRequest.of(KeyRange.single(change.key()))).kvs();
    if (change.isDoneIn(found.isEmpty() ? KeyChange.absent(change.key()) : found.getFirst())) {
      return Outcome.ACCEPTED;
    }
    return failure == Outcome.UNKNOWN && !found.isEmpty() ? Outcome.CONFLICT : failure;
  }

  private static TxnRequest request(KeyChange change) {
    return new TxnRequest(List.of(guard(change)), List.of(operation(change)), List.of());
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
