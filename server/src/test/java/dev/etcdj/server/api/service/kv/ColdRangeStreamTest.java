package dev.etcdj.server.api.service.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeStreamResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.api.pipeline.BigReads;
import dev.etcdj.server.api.pipeline.CallExecutor;
import dev.etcdj.server.api.pipeline.CallOrigin;
import dev.etcdj.server.api.pipeline.Caller;
import dev.etcdj.server.api.pipeline.ColdReads;
import dev.etcdj.server.api.pipeline.RecordingCall;
import dev.etcdj.server.api.pipeline.ServiceContext;
import dev.etcdj.server.api.pipeline.ServiceFixture;
import dev.etcdj.server.api.pipeline.StreamLifecycle;
import dev.etcdj.server.api.pipeline.StreamTransport;
import dev.etcdj.server.integration.TestMember;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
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
    var operation = new KvOperations.RangeStream(cold(fixture));
    var call = new StreamLifecycle<>(fixture.pipeline(), operation, this, this);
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
    var operation = new KvOperations.RangeStream(cold(fixture));
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setSerializable(true)
            .build();
    int streams = 3 * ColdReads.MAX_READS;
    for (int i = 0; i < streams; i++) {
      var call = new StreamLifecycle<>(fixture.pipeline(), operation, this, this);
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
            .build();
    List<WireMessage> sent = new CopyOnWriteArrayList<>();
    new KvOperations.Range(cold(fixture))
        .read(new RecordingCall<>(1, request, sent), AuthInfo.NONE);
    TestMember.await(() -> !sent.isEmpty());
    assertEquals(50, sent.getFirst().keyCount());
  }

  private static ServiceContext cold(ServiceFixture fixture) {
    ServiceContext base = fixture.context;
    var limits = new BigReads.Limits(100, 1 << 30, -1, null);
    return new ServiceContext(
        base.limits(),
        base.state(),
        base.consensus(),
        base.leases(),
        base.watches(),
        base.timers(),
        base.headers(),
        new BigReads(
            limits, fixture.admission.largeReads(), fixture.admission.listThreads(), _ -> {}),
        base.admission(),
        base.snapshots(),
        base.watchTimes());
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
