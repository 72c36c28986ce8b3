package dev.etcdj.client.watch;

import com.google.protobuf.ByteString;
import dev.etcdj.client.internal.Calls;
import dev.etcdj.client.internal.Errors;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.kv.Kv;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A copy in memory of all keys with a prefix. It lists them, watches from the list's revision, and
/// lists them again if the watch falls behind a compaction, or the cluster's history changes.
///
/// The cache always equals the store at the cache's revision. That revision may be old: while no
/// member is reachable, the cache keeps its contents and keeps trying.
///
/// ```java
/// try (PrefixCache services = client.watch().cache(prefix, changes -> {}).join()) {
///   services.snapshot().kvs().forEach(this::connectTo);
/// }
/// ```
///
/// Thread: safe. One event loop changes the contents and calls the listener; `this` guards them.
public final class PrefixCache implements AutoCloseable {
  private static final int PAGE_KEYS = 1_000;
  private static final long RETRY_MILLIS = 500;

  private final Calls calls;
  private final KeyRange range;
  private final Consumer<List<Event>> listener;
  private final ScheduledExecutorService loop;
  private final CompletableFuture<PrefixCache> opened = new CompletableFuture<>();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private final NavigableMap<ByteString, KeyValue> contents =
      new TreeMap<>(ByteString.unsignedLexicographicalComparator());
  private long revision;

  /// Only the event loop uses it.
  private @Nullable Watcher watcher;

  /// The keys at one revision.
  ///
  /// @param kvs immutable, and sorted by key
  public record Snapshot(long revision, List<KeyValue> kvs) {}

  private PrefixCache(Calls calls, KeyRange range, Consumer<List<Event>> listener) {
    this.calls = calls;
    this.range = range;
    this.listener = listener;
    this.loop = calls.transport().scheduler();
  }

  static CompletableFuture<PrefixCache> open(
      Calls calls, ByteString prefix, Consumer<List<Event>> listener) {
    PrefixCache cache = new PrefixCache(calls, KeyRange.prefix(prefix), listener);
    var unused = cache.ended.whenCompleteAsync((closed, error) -> cache.closeWatcher(), cache.loop);
    cache.list();
    return cache.opened;
  }

  /// Returns the pair of `key`, which includes the prefix.
  public synchronized Optional<KeyValue> get(ByteString key) {
    return Optional.ofNullable(contents.get(key));
  }

  /// Returns all keys with their revision. It copies one reference for each key.
  public synchronized Snapshot snapshot() {
    return new Snapshot(revision, List.copyOf(contents.values()));
  }

  /// Returns a new future that completes when the cache or its client is closed. It fails if the
  /// cache stops for another reason: a member denies access, or the listener throws.
  public CompletableFuture<Void> ended() {
    return ended.copy();
  }

  /// Stops the updates. The last contents can still be read.
  @Override
  public void close() {
    ended.complete(null);
  }

  private void list() {
    listFrom(range.key(), null, new LinkedHashMap<>());
  }

  /// @param first the header of the first page; null for that page itself
  private void listFrom(
      ByteString key, @Nullable ResponseHeader first, Map<ByteString, KeyValue> listed) {
    GetRequest request =
        GetRequest.of(KeyRange.of(key, range.end()))
            .withRevision(first == null ? 0 : first.revision())
            .withLimit(PAGE_KEYS);
    var unused =
        new Kv(calls)
            .get(request)
            .whenCompleteAsync(
                (page, error) -> {
                  if (ended.isDone() || opened.isCompletedExceptionally()) {
                    return;
                  }
                  if (error != null) {
                    failed(Errors.of(error));
                    return;
                  }
                  ResponseHeader at = first == null ? page.header() : first;
                  if (Watcher.isOtherCluster(at, page.header())) {
                    list();
                    return;
                  }
                  page.kvs().forEach(pair -> listed.put(pair.key(), pair));
                  if (page.more()) {
                    listFrom(
                        page.kvs().getLast().key().concat(ByteString.copyFrom(new byte[1])),
                        at,
                        listed);
                  } else {
                    listed(listed, at);
                  }
                },
                loop);
  }

  private void listed(Map<ByteString, KeyValue> listed, ResponseHeader header) {
    long at = header.revision();
    apply(differences(listed, at), at);
    opened.complete(this);
    if (opened.isCompletedExceptionally() || opened.resultNow() != this) {
      close(); // The caller has stopped waiting, so nobody else could close it.
    }
    if (!ended.isDone()) {
      watcher =
          new Watcher(calls, WatchRequest.of(range).from(at + 1).withProgressNotify(true), header);
      watcher.connect();
      follow(watcher);
    }
  }

  private synchronized List<Event> differences(Map<ByteString, KeyValue> listed, long at) {
    List<Event> events = new ArrayList<>();
    for (ByteString key : contents.keySet()) {
      if (!listed.containsKey(key)) {
        events.add(
            new Event(Event.Type.DELETE, new KeyValue(key, 0, at, 0, ByteString.EMPTY, 0), null));
      }
    }
    for (KeyValue pair : listed.values()) {
      if (!pair.equals(contents.get(pair.key()))) {
        events.add(new Event(Event.Type.PUT, pair, null));
      }
    }
    return events;
  }

  private void follow(Watcher source) {
    var unused =
        source
            .next()
            .thenAcceptAsync(
                response -> {
                  if (!ended.isDone()) {
                    received(response);
                    if (!response.last()) {
                      follow(source);
                    }
                  }
                },
                loop);
  }

  private void received(WatchResponse response) {
    switch (response) {
      case WatchResponse.Events changes ->
          apply(changes.events(), changes.events().getLast().kv().modRevision());
      // A member that lags may report a revision that the cache has passed.
      case WatchResponse.Progress progress ->
          apply(List.of(), Math.max(revision, progress.header().revision()));
      case WatchResponse.Compacted ignored -> list();
      case WatchResponse.Refused refused ->
          stop(new EtcdException(RpcError.Code.UNKNOWN, refused.reason()));
      case WatchResponse.Failed failed -> failed(failed.error());
      case WatchResponse.Closed ignored -> close();
    }
  }

  private void apply(List<Event> events, long at) {
    List<Event> changes = new ArrayList<>();
    synchronized (this) {
      for (Event event : events) {
        KeyValue pair = event.kv();
        KeyValue previous =
            event.type() == Event.Type.PUT
                ? contents.put(pair.key(), pair)
                : contents.remove(pair.key());
        changes.add(new Event(event.type(), pair, previous));
      }
      revision = at;
    }
    if (!changes.isEmpty()) {
      try {
        listener.accept(changes);
      } catch (RuntimeException | Error e) {
        stop(Errors.of(e));
      }
    }
  }

  private void failed(EtcdException error) {
    if (opened.isDone() && calls.transport().closed()) {
      close();
    } else if (Errors.is(error, RpcError.COMPACTED)
        || Errors.is(error, RpcError.FUTURE_REV)
        || (opened.isDone() && Errors.isTransient(error))) {
      var unused = loop.schedule(this::list, RETRY_MILLIS, TimeUnit.MILLISECONDS);
    } else {
      stop(error);
    }
  }

  private void stop(EtcdException error) {
    ended.completeExceptionally(error);
    opened.completeExceptionally(error);
  }

  private void closeWatcher() {
    if (watcher != null) {
      watcher.close();
    }
  }
}
