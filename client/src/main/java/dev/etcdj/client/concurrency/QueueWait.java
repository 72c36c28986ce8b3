package dev.etcdj.client.concurrency;

import dev.etcdj.client.eventloop.SharedEventLoops;
import dev.etcdj.client.internal.Errors;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.kv.TxnRequest;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.client.watch.Event;
import dev.etcdj.client.watch.WatchRequest;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.client.watch.Watcher;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Waits until a key is the oldest of its queue (CONC-10, CONC-12). It watches only the key just
/// before it, so that a release wakes one waiter.
///
/// A waiter that misses its turn blocks all behind it. So it retries failed reads, and also polls
/// its predecessor, because a watch on a stalled member stays silent.
///
/// Thread: safe.
final class QueueWait {
  private static final long RETRY_MILLIS = 250;

  private final LeaseSession session;
  private final TxnRequest findPredecessor;
  private final CompletableFuture<Optional<ResponseHeader>> result = new CompletableFuture<>();

  /// The thread that cancels the wait reads it.
  private volatile @Nullable Watcher watcher;

  private QueueWait(LeaseSession session, KeyRange contest, Ownership wanted) {
    this.session = session;
    GetRequest before =
        GetRequest.of(contest)
            .withSort(GetRequest.SortOrder.DESCEND, GetRequest.SortTarget.CREATE)
            .withLimit(1)
            .withBounds(new GetRequest.RevisionBounds(0, 0, 0, wanted.createRevision() - 1));
    this.findPredecessor = new TxnRequest(List.of(wanted.held()), List.of(before), List.of());
  }

  /// Starts to wait. Cancelling the future ends the wait.
  ///
  /// @return the header of the read that found the key first in the queue; empty if the key is gone
  static CompletableFuture<Optional<ResponseHeader>> start(
      LeaseSession session, KeyRange contest, Ownership wanted) {
    QueueWait wait = new QueueWait(session, contest, wanted);
    var unused = wait.result.whenComplete((header, error) -> wait.closeWatcher());
    wait.readQueue();
    return wait.result;
  }

  private void readQueue() {
    if (result.isDone()) {
      return;
    }
    var unused =
        session
            .kv()
            .txn(findPredecessor)
            .whenComplete(
                (response, error) -> {
                  if (error != null) {
                    failed(error);
                  } else if (!response.succeeded()) {
                    result.complete(Optional.empty());
                  } else if (response.responses().getFirst() instanceof GetResponse found
                      && !found.kvs().isEmpty()) {
                    awaitDeletion(found.kvs().getFirst(), response.header().revision());
                  } else {
                    result.complete(Optional.of(response.header()));
                  }
                });
  }

  private void awaitDeletion(KeyValue predecessor, long revision) {
    Watcher started =
        session
            .watch()
            .start(
                WatchRequest.of(KeyRange.single(predecessor.key()))
                    .from(revision + 1)
                    .without(Set.of(Event.Type.PUT)));
    watcher = started;
    if (result.isDone()) {
      started.close();
    }
    long pollMillis = session.pollMillis();
    Future<?> polls =
        SharedEventLoops.shared()
            .scheduleWithFixedDelay(
                () -> closeIfDeleted(predecessor, started),
                pollMillis,
                pollMillis,
                TimeUnit.MILLISECONDS);
    var unused =
        started
            .next()
            .thenAccept(
                response -> {
                  polls.cancel(false);
                  started.close();
                  if (response instanceof WatchResponse.Refused refused) {
                    result.completeExceptionally(
                        new EtcdException(RpcError.Code.UNKNOWN, refused.reason()));
                  } else if (response instanceof WatchResponse.Failed failed) {
                    failed(failed.error());
                  } else {
                    readQueue();
                  }
                });
  }

  private void closeIfDeleted(KeyValue predecessor, Watcher silent) {
    var unused =
        session
            .kv()
            .get(predecessor.key())
            .thenAccept(
                found -> {
                  if (found.kvs().isEmpty()
                      || found.kvs().getFirst().createRevision() != predecessor.createRevision()) {
                    silent.close();
                  }
                });
  }

  private void failed(Throwable error) {
    if (Errors.isTransient(error)) {
      var unused =
          SharedEventLoops.shared().schedule(this::readQueue, RETRY_MILLIS, TimeUnit.MILLISECONDS);
    } else {
      result.completeExceptionally(error);
    }
  }

  private void closeWatcher() {
    Watcher running = watcher;
    if (running != null) {
      running.close();
    }
  }
}
