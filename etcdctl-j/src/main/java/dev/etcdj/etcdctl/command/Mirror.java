package dev.etcdj.etcdctl.command;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.kv.DeleteRequest;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.kv.Op;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.kv.PutResponse;
import dev.etcdj.client.kv.TxnRequest;
import dev.etcdj.client.watch.Event;
import dev.etcdj.client.watch.WatchRequest;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.client.watch.Watcher;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.text.ErrorText;
import dev.etcdj.etcdctl.text.RawText;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/// Copies what is below one prefix to another cluster. Leases are not copied.
final class Mirror {
  /// Keys that are read together, and then on their way together.
  private static final int PAGE = 100;

  private final Client from;
  private final Client to;
  private final KeyRange range;
  private final ByteString prefix;
  private final ByteString destinationPrefix;
  private final int maxOps;

  /// Read by the thread that reports it.
  private final AtomicLong sent = new AtomicLong();

  /// @param maxOps most changes in one transaction at the destination
  Mirror(Client from, Client to, String prefix, String destinationPrefix, int maxOps) {
    this.from = from;
    this.to = to;
    this.prefix = RawText.bytes(prefix);
    this.range = KeyRange.prefix(this.prefix);
    this.destinationPrefix = RawText.bytes(destinationPrefix);
    this.maxOps = maxOps;
  }

  /// Changes sent so far.
  long sent() {
    return sent.get();
  }

  /// Copies all keys as they were at one revision.
  ///
  /// @return that revision
  long copy(Session session) {
    try (ProgressBar bar = new ProgressBar()) {
      return copy(session, bar);
    }
  }

  private long copy(Session session, ProgressBar bar) {
    long revision = 0;
    KeyRange rest = range;
    while (true) {
      GetRequest request = GetRequest.of(rest).withLimit(PAGE).withRevision(revision);
      GetResponse page = session.await(from.kv().get(request));
      revision = revision == 0 ? page.header().revision() : revision;
      List<CompletableFuture<PutResponse>> puts = new ArrayList<>();
      for (KeyValue pair : page.kvs()) {
        puts.add(to.kv().put(moved(pair.key()), pair.value()));
      }
      puts.forEach(session::await);
      long before = sent.getAndAdd(puts.size());
      bar.at(before + puts.size(), before + page.count());
      if (!page.more()) {
        return revision;
      }
      ByteString last = page.kvs().getLast().key();
      rest = KeyRange.of(last.concat(ByteString.copyFrom(new byte[1])), range.end());
    }
  }

  /// Sends every change behind `revision`, as it happens. What one transaction changed stays
  /// together as long as it fits.
  ///
  /// @throws Failure always, in the end
  void follow(long revision, Session session) {
    try (Watcher watcher = from.watch().start(WatchRequest.of(range).from(revision + 1))) {
      while (true) {
        switch (Session.get(watcher.next())) {
          case WatchResponse.Events events -> send(events.events(), session);
          case WatchResponse.Progress _ -> {}
          case WatchResponse.Compacted _ ->
              throw new Failure(Failure.ERROR, RpcError.COMPACTED.text());
          case WatchResponse.Refused refused -> throw new Failure(Failure.ERROR, refused.reason());
          case WatchResponse.Failed failed ->
              throw new Failure(Failure.ERROR, ErrorText.of(failed.error()));
          case WatchResponse.Closed _ ->
              throw new Failure(Failure.ERROR, RpcError.CONTEXT_CANCELED.text());
        }
      }
    }
  }

  private void send(List<Event> events, Session session) {
    List<Op> ops = new ArrayList<>();
    long revision = 0;
    for (Event event : events) {
      long next = event.kv().modRevision();
      if (!ops.isEmpty() && (next != revision || ops.size() == maxOps)) {
        commit(ops, session);
        ops = new ArrayList<>();
      }
      revision = next;
      ByteString key = moved(event.kv().key());
      ops.add(
          switch (event.type()) {
            case PUT -> PutRequest.of(key, event.kv().value());
            case DELETE -> new DeleteRequest(KeyRange.single(key), false);
          });
    }
    commit(ops, session);
  }

  private void commit(List<Op> ops, Session session) {
    session.await(to.kv().txn(new TxnRequest(List.of(), ops, List.of())));
    sent.addAndGet(ops.size());
  }

  private ByteString moved(ByteString key) {
    return destinationPrefix.concat(key.substring(prefix.size()));
  }
}
