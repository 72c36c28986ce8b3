package dev.etcdj.junit.faults;

import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchGrpc;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.proto.mvccpb.Event;
import dev.etcdj.proto.mvccpb.KeyValue;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Records every event of the store, without the client that is under test. Thread: safe.
public final class RecordedHistory implements StreamObserver<WatchResponse>, AutoCloseable {
  private final ManagedChannel channel;

  /// The events by their key's prefix up to its last slash.
  private final Map<String, List<Event>> events = new HashMap<>();

  private long revision = 1;
  private Throwable failure;

  RecordedHistory(int port) {
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().directExecutor().build();
    watch();
  }

  private void watch() {
    ByteString zero = ByteString.copyFrom(new byte[1]);
    WatchGrpc.newStub(channel)
        .watch(this)
        .onNext(
            WatchRequest.newBuilder()
                .setCreateRequest(
                    WatchCreateRequest.newBuilder()
                        .setKey(zero)
                        .setRangeEnd(zero)
                        .setStartRevision(revision() + 1))
                .build());
  }

  synchronized long revision() {
    return revision;
  }

  /// Returns the events directly under `prefix` up to revision `last`, and waits for them.
  public synchronized List<Event> events(ByteString prefix, long last) throws InterruptedException {
    while (revision < last) {
      assertNull(failure, "the recording has ended");
      wait();
    }
    return events.getOrDefault(prefix.toStringUtf8(), List.of()).stream()
        .filter(event -> event.getKv().getModRevision() <= last)
        .toList();
  }

  /// Returns the pairs directly under `prefix` at revision `at`, sorted by key.
  public List<KeyValue> contents(ByteString prefix, long at) throws InterruptedException {
    Map<String, KeyValue> pairs = new TreeMap<>();
    events(prefix, at)
        .forEach(event -> pairs.put(event.getKv().getKey().toStringUtf8(), event.getKv()));
    return pairs.values().stream().filter(pair -> pair.getVersion() > 0).toList();
  }

  @Override
  public synchronized void onNext(WatchResponse response) {
    if (response.getCanceled()) {
      onCompleted();
    }
    for (Event event : response.getEventsList()) {
      String key = event.getKv().getKey().toStringUtf8();
      events
          .computeIfAbsent(key.substring(0, key.lastIndexOf('/') + 1), _ -> new ArrayList<>())
          .add(event);
      revision = event.getKv().getModRevision();
    }
    notifyAll();
  }

  @Override
  public synchronized void onError(Throwable error) {
    if (Status.fromThrowable(error).getCode() == Status.Code.UNAVAILABLE && !channel.isShutdown()) {
      // A member ends its streams while it cannot serve.
      CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS).execute(this::watch);
      return;
    }
    failure = error;
    notifyAll();
  }

  @Override
  public void onCompleted() {
    onError(new IllegalStateException("the member has ended the watch"));
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
