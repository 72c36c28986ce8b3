package dev.etcdj.server.admission.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.core.pipeline.CallExecutor;
import dev.etcdj.core.pipeline.CallOrigin;
import dev.etcdj.core.pipeline.Caller;
import dev.etcdj.core.pipeline.Pipeline;
import dev.etcdj.core.pipeline.RequestObserver;
import dev.etcdj.core.pipeline.StreamLifecycle;
import dev.etcdj.core.pipeline.StreamTransport;
import dev.etcdj.core.pipeline.TestClient;
import dev.etcdj.core.service.kv.KvOperations;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.etcdserverpb.RangeStreamResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.api.service.ServiceFixture;
import dev.etcdj.server.integration.TestMember;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: the chunks of a RangeStream over a store that may be cold are read off the event
/// loop, and arrive complete and in order. Method: the real handler; the test's thread is the loop.
@Timeout(30)
class ColdRangeStreamTest implements StreamTransport, CallOrigin, CallExecutor {
  private final Thread loop = Thread.currentThread();
  private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
  private final AtomicInteger resultsFromOtherThreads = new AtomicInteger();
  private final List<byte[]> chunks = new ArrayList<>();
  private boolean ended;

  @Test
  void chunksAreReadOffTheLoop() throws Exception {
    ServiceFixture fixture = new ServiceFixture();
    List<ByteString> keys = new ArrayList<>();
    for (int i = 100; i < 200; i++) {
      keys.add(ByteString.copyFromUtf8("k" + i));
      PutRequest put = PutRequest.newBuilder().setKey(keys.getLast()).build();
      fixture.commit(InternalRaftRequest.newBuilder().setPut(put).build());
    }
    Pipeline pipeline = cold(fixture);
    var operation = rangeStream(fixture);
    var call = new StreamLifecycle<>(pipeline, operation, this, this);
    assertTrue(call.admit());
    call.start();
    call.onRequest(
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setRangeEnd(ByteString.copyFromUtf8("l"))
            .setSerializable(true)
            .build());
    call.onHalfClose();
    while (!ended) {
      tasks.take().run();
      call.onReady();
    }

    List<ByteString> received = new ArrayList<>();
    for (byte[] chunk : chunks) {
      var kvs = RangeStreamResponse.parseFrom(chunk).getRangeResponse().getKvsList();
      kvs.forEach(kv -> received.add(kv.getKey()));
    }
    assertEquals(keys, received);
    assertEquals(chunks.size(), resultsFromOtherThreads.get());
  }

  /// The loop is busy, so no chunk is sent.
  @Test
  void onlyAFewChunksWaitOnTheHeap() throws Exception {
    ServiceFixture fixture = new ServiceFixture();
    Pipeline pipeline = cold(fixture);
    var operation = rangeStream(fixture);
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setSerializable(true)
            .build();
    int streams = 3 * ColdReads.MAX_READS;
    for (int i = 0; i < streams; i++) {
      var call = new StreamLifecycle<>(pipeline, operation, this, this);
      assertTrue(call.admit());
      call.start();
      call.onRequest(request);
      call.onHalfClose();
    }
    for (int i = 0; i < streams; i++) {
      tasks.take().run();
    }
    while (chunks.size() < streams) {
      Runnable next = tasks.take();
      assertTrue(resultsFromOtherThreads.get() <= chunks.size() + ColdReads.MAX_READS);
      next.run();
    }
  }

  /// The threads of large reads are busy for good.
  @Test
  void aSmallRangeDoesNotWaitBehindLargeLists() throws Exception {
    ServiceFixture fixture = new ServiceFixture();
    for (int i = 0; i < 50; i++) {
      var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k" + i));
      fixture.commit(InternalRaftRequest.newBuilder().setPut(put).build());
    }
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setRangeEnd(ByteString.copyFromUtf8("l"))
            .setSerializable(true)
            .build();
    var range = new KvOperations.Range(fixture.machine.state, fixture.headers);
    TestClient.Exchange call = ServiceFixture.connect(cold(fixture)).call(range, request);
    TestMember.await(() -> call.response != null);
    assertEquals(50, RangeResponse.parseFrom(call.response).getKvsCount());
  }

  private static KvOperations.RangeStream rangeStream(ServiceFixture fixture) {
    return new KvOperations.RangeStream(
        fixture.machine.state, fixture.headers, fixture.machine.reads, 1_572_864);
  }

  private static Pipeline cold(ServiceFixture fixture) {
    OverloadControl policy = fixture.overloadControl(fixture.admission, -1, _ -> {});
    return fixture
        .nodeServices(fixture.watches, policy, fixture.authenticator, RequestObserver.NONE)
        .pipeline();
  }

  @Override
  public void execute(Runnable task) {
    if (Thread.currentThread().equals(loop)) {
      task.run();
    } else {
      enqueue(task);
    }
  }

  @Override
  public void enqueue(Runnable task) {
    if (!Thread.currentThread().equals(loop)) {
      resultsFromOtherThreads.incrementAndGet();
    }
    tasks.add(task);
  }

  @Override
  public void enqueueBackground(Runnable task) {
    tasks.add(task);
  }

  @Override
  public void send(WireMessage message) {
    chunks.add(message.toByteArray());
  }

  @Override
  public void sendStatus(@Nullable EtcdException error) {
    assertNull(error);
    ended = true;
  }

  @Override
  public void request(int count) {}

  @Override
  public boolean isReady() {
    return true;
  }

  @Override
  public Caller caller() {
    return Caller.ANONYMOUS;
  }

  @Override
  public boolean requiresLeader() {
    return false;
  }

  @Override
  public byte @Nullable [] clientApiVersion() {
    return null;
  }

  @Override
  public Object connection() {
    return this;
  }

  @Override
  public CallExecutor loop() {
    return this;
  }
}
