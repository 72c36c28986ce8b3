package dev.etcdj.client.concurrency;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.kv.Kv;
import dev.etcdj.client.transport.Futures;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.client.watch.Event;
import dev.etcdj.client.watch.Watch;
import dev.etcdj.client.watch.WatchRequest;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.client.watch.Watcher;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/// Watches the leader of an [Election] (CONC-45, CONC-48). It always delivers the latest value
/// eventually, but can skip intermediate values when the leader changes.
///
/// ```java
/// try (LeaderWatch leaders = new LeaderWatch(client.kv(), client.watch(), "scheduler")) {
///   ByteString address = leaders.take().kvs().getFirst().value();
/// }
/// ```
///
/// Thread: one caller at a time. Call [#next] again only after its future has completed.
public final class LeaderWatch implements AutoCloseable {
  private final Kv kv;
  private final Watch watch;
  private final KeyRange contest;

  /// Values that came together and have not been asked for.
  private final Deque<GetResponse> pending = new ArrayDeque<>();

  /// Of the leader's key; null: it must be found first.
  private @Nullable Watcher leader;

  private @Nullable Read lastRead;

  /// The watcher started last, and whether to end it; shared with whoever calls [#close].
  private volatile @Nullable Watcher running;

  private volatile boolean closed;

  /// Creates a watch of the election `name`. It sends no request until [#next] or [#take].
  public LeaderWatch(Kv kv, Watch watch, String name) {
    this(kv, watch, ByteString.copyFromUtf8(name));
  }

  /// Creates a watch of the election `name`, which can be any bytes.
  public LeaderWatch(Kv kv, Watch watch, ByteString name) {
    this.kv = kv;
    this.watch = watch;
    this.contest = ContestKey.contest(name);
  }

  /// Returns the leader's key and value: first the current one, then each change. While there is no
  /// leader, the future stays pending. A future that is cancelled or times out consumes no value.
  ///
  /// @return a future that fails with `EtcdException` if a request fails or this watch is closed
  public CompletableFuture<GetResponse> next() {
    if (closed) {
      return CompletableFuture.failedFuture(RpcError.CONTEXT_CANCELED.exception());
    }
    Read current = lastRead;
    if (current == null || current.wasReceived()) {
      current = new Read(read());
      lastRead = current;
    }
    return current.newReader();
  }

  private CompletableFuture<GetResponse> read() {
    GetResponse known = pending.poll();
    if (known != null) {
      return CompletableFuture.completedFuture(known);
    }
    Watcher watcher = leader;
    if (watcher == null) {
      return kv.get(ContestKey.oldest(contest)).thenCompose(this::found);
    }
    return watcher.next().thenCompose(response -> heard(watcher, response));
  }

  /// Waits for [#next]. After an interrupt, the next `take` continues the wait.
  public GetResponse take() throws InterruptedException {
    return Futures.await(next());
  }

  private Watcher start(WatchRequest request) {
    Watcher watcher = watch.start(request);
    running = watcher;
    if (closed) {
      watcher.close();
    }
    return watcher;
  }

  private CompletableFuture<GetResponse> found(GetResponse oldest) {
    if (!oldest.kvs().isEmpty()) {
      return CompletableFuture.completedFuture(follow(oldest.header(), oldest.kvs().getFirst()));
    }
    Watcher first = start(WatchRequest.of(contest).from(oldest.header().revision() + 1));
    return firstPut(first).whenComplete((found, error) -> first.close());
  }

  private CompletableFuture<GetResponse> firstPut(Watcher first) {
    return first
        .next()
        .thenCompose(
            response -> {
              if (response instanceof WatchResponse.Compacted) {
                return read();
              }
              for (Event event : events(response)) {
                if (event.type() == Event.Type.PUT) {
                  ResponseHeader header = ((WatchResponse.Events) response).header();
                  return CompletableFuture.completedFuture(
                      follow(
                          new ResponseHeader(
                              header.clusterId(),
                              header.memberId(),
                              event.kv().modRevision(),
                              header.raftTerm()),
                          event.kv()));
                }
              }
              return firstPut(first);
            });
  }

  private GetResponse follow(ResponseHeader header, KeyValue pair) {
    leader = start(WatchRequest.of(KeyRange.single(pair.key())).from(header.revision() + 1));
    return value(header, pair);
  }

  private CompletableFuture<GetResponse> heard(Watcher watcher, WatchResponse response) {
    if (response instanceof WatchResponse.Compacted) {
      leader = null;
      return read();
    }
    for (Event event : events(response)) {
      if (event.type() == Event.Type.DELETE) {
        watcher.close();
        leader = null;
        break;
      }
      pending.add(value(((WatchResponse.Events) response).header(), event.kv()));
    }
    return read();
  }

  private static GetResponse value(ResponseHeader header, KeyValue pair) {
    return new GetResponse(header, List.of(pair), false, 0);
  }

  /// @throws EtcdException when there will be no more
  private static List<Event> events(WatchResponse response) {
    return switch (response) {
      case WatchResponse.Events events -> events.events();
      case WatchResponse.Progress ignored -> List.of();
      case WatchResponse.Compacted ignored -> throw RpcError.COMPACTED.exception();
      case WatchResponse.Refused refused ->
          throw new EtcdException(RpcError.Code.UNKNOWN, refused.reason());
      case WatchResponse.Failed failed -> throw failed.error();
      case WatchResponse.Closed ignored -> throw RpcError.CONTEXT_CANCELED.exception();
    };
  }

  @Override
  public void close() {
    closed = true;
    Watcher watcher = running;
    if (watcher != null) {
      watcher.close();
    }
  }

  /// The read of one value. It outlasts callers that stop waiting, until one gets its outcome.
  private static final class Read {
    private final CompletableFuture<GetResponse> source;

    /// The caller writes it, and the thread that completes `source` reads it.
    private volatile CompletableFuture<GetResponse> reader = new CompletableFuture<>();

    Read(CompletableFuture<GetResponse> source) {
      this.source = source;
      var unused = source.whenComplete((value, error) -> deliver());
    }

    CompletableFuture<GetResponse> newReader() {
      CompletableFuture<GetResponse> next = new CompletableFuture<>();
      reader = next;
      deliver();
      return next;
    }

    private void deliver() {
      switch (source.state()) {
        case SUCCESS -> reader.complete(source.resultNow());
        case FAILED -> reader.completeExceptionally(source.exceptionNow());
        case RUNNING, CANCELLED -> {}
      }
    }

    boolean wasReceived() {
      Future.State state = reader.state();
      return state == source.state()
          && switch (state) {
            case SUCCESS -> source.resultNow().equals(reader.resultNow());
            case FAILED -> source.exceptionNow().equals(reader.exceptionNow());
            case RUNNING, CANCELLED -> false;
          };
    }
  }
}
