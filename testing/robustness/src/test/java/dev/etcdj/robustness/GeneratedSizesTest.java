package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import dev.etcdj.proto.etcdserverpb.AuthRoleAddRequest;
import dev.etcdj.proto.etcdserverpb.Compare;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseRevokeRequest;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchGrpc;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.proto.v3electionpb.LeaderRequest;
import dev.etcdj.robustness.AnyTransport.Kind;
import dev.etcdj.robustness.AnyTransport.Outcome;
import dev.etcdj.testkit.RawHttp2;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: whatever size a client chooses, a member with `--memory-limit=256MiB` stays up, logs
/// no error in a loop, answers within ten seconds or streams, serves another client meanwhile, and
/// starts again after SIGKILL.
///
/// Method: a real process with the launcher's heap and buffers. The store is filled with few large
/// values, or with small things until the member refuses more. Then every RPC gets generated
/// requests by gRPC, JSON and WebSocket. `-Dseed=` draws others. `-Dscale=20` is the long form:
/// twenty times the requests, and ten times the memory limit in values.
@Slow
class GeneratedSizesTest {
  private static final long SEED = Long.getLong("seed", 1);
  private static final int SCALE = Integer.getInteger("scale", 1);

  /// What is read in one response. It exceeds the heap.
  private static final int LISTED_BYTES = 90 << 20;

  /// The end of each small key. With a long one the short form fills the index sooner.
  private static final String NAME = "/" + "n".repeat(SCALE == 1 ? 250 : 20);

  private static final long LEASE = 7;

  private final Random random = new Random(SEED);
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final AtomicBoolean watched = new AtomicBoolean(true);
  private ProcessCluster cluster;
  private AnyTransport client;
  private Future<?> bystander;

  @BeforeEach
  void start(@TempDir Path folder) throws Exception {
    cluster =
        new ProcessCluster(
            folder, 1, "--memory-limit=256MiB", "--unsafe-no-fsync", "--bcrypt-cost=4");
    cluster
        .member(0)
        .jvmOptions(
            "-XX:-UseSerialGC",
            "-XX:+UseG1GC",
            "-XX:G1HeapRegionSize=1m",
            "-XX:+ExitOnOutOfMemoryError",
            "-da",
            "-Xmx80m",
            "-XX:MaxDirectMemorySize=40m");
    cluster.start();
    client = new AnyTransport(cluster.clientPort(0));
    bystander = threads.submit(this::readBeside);
  }

  /// It deletes a key as its write, because that also works under NOSPACE.
  private Void readBeside() throws Exception {
    try (AnyTransport own = new AnyTransport(cluster.clientPort(0))) {
      while (watched.get()) {
        assertEquals("", own.call(Kind.GRPC, rpc("Range"), range("/beside").build(), 0).error());
        assertEquals(
            "", own.call(Kind.GRPC, rpc("DeleteRange"), delete("/beside").build(), 0).error());
        Thread.sleep(100);
      }
    }
    return null;
  }

  @AfterEach
  void stop() throws Exception {
    boolean runs = cluster.member(0).running();
    String log = cluster.member(0).logText();
    threads.shutdownNow();
    client.close();
    cluster.close();
    assertTrue(
        runs, () -> "-Dseed=" + SEED + ": " + log.substring(Math.max(0, log.length() - 2_000)));
    List<String> errors =
        log.lines()
            .filter(
                line -> line.matches(".*(\"level\":\"error\"|OutOf\\w*Memory|no memory|LEAK).*"))
            .toList();
    // A full index is logged once for each write that was under way.
    assertTrue(
        errors.size() < 10
            && errors.stream().allMatch(line -> line.contains("use up their memory")),
        () -> errors.size() + " errors, such as " + errors.getLast());
  }

  @Test
  void fewLargeValues() throws Exception {
    ok("LeaseGrant", LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(3_600));
    // The small keys make the mean size of a value useless as an estimate.
    putSmall("/small/", 8_000, 0);
    long keys = putLarge("/large/", LISTED_BYTES, LEASE);
    putLarge("/more/", (SCALE - 1L) * (130 << 20), 0);

    everyRpc(SCALE);
    readsOf("/large/", LISTED_BYTES);
    observe("/large");
    assertNames("read", "Range", range("/large/").setSortTarget(RangeRequest.SortTarget.VALUE));
    TxnRequest.Builder rewrite = TxnRequest.newBuilder();
    for (int i = 0; i < Math.min(keys, 128); i++) {
      rewrite
          .addSuccessBuilder()
          .getRequestPutBuilder()
          .setKey(key("/large/" + i))
          .setIgnoreValue(true);
    }
    assertNames("revision", "Txn", rewrite);
    clientsThatDoNotRead("/large/");

    revokeAndWatch("/large/", LISTED_BYTES);
    restartAfterLargeEntries();
  }

  @Test
  void manySmallThings() throws Exception {
    ok("LeaseGrant", LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(3_600));
    String full = putSmall("/leased/", 1_000_000, LEASE);
    assertTrue(full.contains("limit \"lease_keys\""), full);
    long leased = count("/leased/");
    everyRpc(SCALE - 1);
    usersUntilRefused();
    watchersUntilRefused();
    TxnRequest.Builder emptyOps = TxnRequest.newBuilder();
    IntStream.range(0, 200_000).forEach(_ -> emptyOps.addCompare(Compare.getDefaultInstance()));
    assertNames("request_fields", "Txn", emptyOps);

    full = putSmall("/small/", 5_000_000, 0);
    assertTrue(full.contains("database space exceeded"), full);
    long keys = count("/small/");
    readsOf("/small/", 20 * keys);
    assertNames("read", "Range", range("/small/").setSortOrder(RangeRequest.SortOrder.DESCEND));
    assertNames("revision", "DeleteRange", delete("/small/"));
    ok("LeaseTimeToLive", LeaseTimeToLiveRequest.newBuilder().setID(LEASE).setKeys(true));
    revokeAndWatch("/leased/", 40 * leased);

    // The way out of NOSPACE: a sixteenth of the keys at a time.
    for (int part = 0; part < 16; part++) {
      ok("DeleteRange", delete("/small/" + Integer.toHexString(part)));
    }
    restartAfterLargeEntries();
    assertEquals(0, count("/small/"));
  }

  /// @return the number of keys
  private long putLarge(String prefix, long bytes, long lease) throws Exception {
    int keys = 0;
    for (long left = bytes; left > 0; keys++) {
      byte[] value = new byte[100_000 + random.nextInt(1_400_000)];
      Arrays.fill(value, (byte) random.nextInt());
      ok(
          "Put",
          PutRequest.newBuilder()
              .setKey(key(prefix + keys))
              .setValue(ByteString.copyFrom(value))
              .setLease(lease));
      left -= value.length;
    }
    return keys;
  }

  /// @return the first error, or an empty text
  private String putSmall(String prefix, int keys, long lease) throws Exception {
    String error = "";
    for (int done = 0; done < keys && error.isEmpty(); done += 1_024) {
      TxnRequest.Builder outer = TxnRequest.newBuilder();
      for (int i = 0; i < 32; i++) {
        TxnRequest.Builder inner = outer.addSuccessBuilder().getRequestTxnBuilder();
        for (int j = 0; j < 32; j++) {
          // Sixteen runs of ascending keys, which is quick to apply.
          String name =
              Integer.toHexString(done / 1_024 % 16)
                  + "/"
                  + (100_000_000 + done + 32 * i + j)
                  + NAME;
          inner
              .addSuccessBuilder()
              .getRequestPutBuilder()
              .setKey(key(prefix + name))
              .setValue(key("value"))
              .setLease(lease);
        }
      }
      error = client.call(Kind.GRPC, rpc("Txn"), outer.build(), 0).error();
    }
    return error;
  }

  /// Any response and any refusal will do.
  private void everyRpc(int rounds) throws Exception {
    GeneratedRequests requests = new GeneratedRequests(random, 10_000 * SCALE);
    for (int round = 0; round < rounds; round++) {
      for (MethodDescriptor rpc : GeneratedRequests.rpcs()) {
        Message request = requests.next(rpc);
        List<Callable<Outcome>> calls = new ArrayList<>();
        for (Kind kind : Kind.values()) {
          // Of two equal calls for a lock, the second would wait.
          Message own = rpc.getName().matches("Lock|Campaign") ? requests.next(rpc) : request;
          calls.add(() -> client.call(kind, rpc, own, 0));
        }
        for (Future<Outcome> call : threads.invokeAll(calls)) {
          assertFalse(call.get().error().contains("internal error"), rpc::getName);
        }
      }
    }
  }

  /// Each is delivered, as by etcd.
  private void readsOf(String prefix, long minBytes) throws Exception {
    for (Kind kind : Kind.values()) {
      assertDelivers(minBytes, client.call(kind, rpc("Range"), range(prefix).build(), 0));
    }
    assertDelivers(
        minBytes,
        client.call(Kind.GRPC, rpc("RangeStream"), range(prefix).build(), Long.MAX_VALUE));
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    txn.addSuccessBuilder().setRequestRange(range(prefix).setKeysOnly(true));
    txn.addSuccessBuilder().setRequestRange(range(prefix).setMinModRevision(2));
    txn.addSuccessBuilder()
        .setRequestRange(
            range(prefix)
                .setLimit(10)
                .setSortTarget(RangeRequest.SortTarget.MOD)
                .setSortOrder(RangeRequest.SortOrder.DESCEND));
    assertDelivers(minBytes, client.call(Kind.GRPC, rpc("Txn"), txn.build(), 0));
  }

  /// The keys below `election` are its candidates, and the oldest one leads.
  private void observe(String election) throws Exception {
    MethodDescriptor observe =
        LeaderRequest.getDescriptor()
            .getFile()
            .getServices()
            .getFirst()
            .findMethodByName("Observe");
    Message request = LeaderRequest.newBuilder().setName(key(election)).build();
    for (Kind kind : Kind.values()) {
      assertDelivers(100_000, client.call(kind, observe, request, 100_000));
    }
  }

  /// The revoke's revision may not be the last: the leases of generated locks expire at any time.
  private void revokeAndWatch(String prefix, long minBytes) throws Exception {
    long revision =
        LeaseGrpc.newBlockingStub(cluster.channel(0))
            .withDeadlineAfter(AnyTransport.SILENCE.toSeconds(), TimeUnit.SECONDS)
            .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(LEASE).build())
            .getHeader()
            .getRevision();
    Message watch = watch(prefix, revision);
    for (Kind kind : Kind.values()) {
      assertDelivers(minBytes, client.call(kind, rpc("Watch"), watch, minBytes));
    }
  }

  /// Together they ask for several times the buffers. They go before their time to read is over.
  private void clientsThatDoNotRead(String prefix) throws Exception {
    try (RawHttp2 deaf = new RawHttp2(cluster.clientPort(0))) {
      for (int i = 0; i < 400; i++) {
        int stream = 2 * i + 1;
        String method = List.of("Watch/Watch", "KV/RangeStream", "KV/Range", "KV/Range").get(i % 4);
        RangeRequest read =
            i % 4 == 3 ? range("/small/").setLimit(150).build() : range(prefix).build();
        deaf.call(stream, "etcdserverpb." + method);
        deaf.message(
            stream, (i % 4 == 0 ? watch(prefix, 3 + i / 4) : read).toByteArray(), i % 4 != 0);
      }
      deaf.flush();
      Thread.sleep(1_000);
    }
  }

  private void usersUntilRefused() throws Exception {
    String error = "";
    for (int i = 0; i < 1_000 && error.isEmpty(); i++) {
      Message add = AuthRoleAddRequest.newBuilder().setName(i + "r".repeat(30_000)).build();
      error = client.call(Kind.GRPC, rpc("RoleAdd"), add, 0).error();
    }
    assertTrue(error.contains("limit \"metadata\""), error);
  }

  private void watchersUntilRefused() throws Exception {
    BlockingQueue<WatchResponse> responses = new LinkedBlockingQueue<>();
    StreamObserver<WatchRequest> stream =
        WatchGrpc.newStub(cluster.channel(0))
            .watch(
                new StreamObserver<>() {
                  @Override
                  public void onNext(WatchResponse response) {
                    responses.add(response);
                  }

                  @Override
                  public void onError(Throwable cancelled) {}

                  @Override
                  public void onCompleted() {}
                });
    String reason = "";
    for (int i = 0; i < 10_000 && reason.isEmpty(); i++) {
      stream.onNext(watch(i + "w".repeat(10_000) + "/", 0));
      reason = responses.poll(AnyTransport.SILENCE.toSeconds(), TimeUnit.SECONDS).getCancelReason();
    }
    stream.onError(Status.CANCELLED.asException());
    assertTrue(reason.contains("limit \"watchers\""), reason);
  }

  /// Kills the member amid large entries that change nothing, and so fill no memtable by
  /// themselves.
  private void restartAfterLargeEntries() throws Exception {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    txn.addCompareBuilder()
        .setKey(key("/none"))
        .setTarget(Compare.CompareTarget.VALUE)
        .setValue(ByteString.copyFrom(new byte[1_400_000]));
    txn.addSuccessBuilder().setRequestDeleteRange(delete("/none"));
    CountDownLatch answered = new CountDownLatch(100);
    List<Future<?>> floods = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      Message request = txn.build();
      floods.add(
          threads.submit(
              () -> {
                while (answered.getCount() > 0) {
                  client.call(Kind.GRPC, rpc("Txn"), request, 0);
                  answered.countDown();
                }
                return null;
              }));
    }
    watched.set(false);
    bystander.get();
    long revision = cluster.revision(0);
    assertTrue(answered.await(2, TimeUnit.MINUTES));
    assertTrue(cluster.member(0).running());
    cluster.member(0).kill();
    floods.forEach(flood -> flood.cancel(true));
    cluster.member(0).start();
    cluster.reconnect();
    // A member under NOSPACE is not healthy, but it reads.
    for (int i = 0; i < 600 && cluster.member(0).running() && !cluster.answers(0); i++) {
      Thread.sleep(200);
      cluster.reconnect();
    }
    assertTrue(cluster.revision(0) >= revision);
  }

  private void ok(String rpc, Message.Builder request) throws Exception {
    assertEquals("", client.call(Kind.GRPC, rpc(rpc), request.build(), 0).error());
  }

  private void assertNames(String limit, String rpc, Message.Builder request) throws Exception {
    for (Kind kind : Kind.values()) {
      String error = client.call(kind, rpc(rpc), request.build(), 0).error().replace("\\", "");
      assertTrue(
          error.contains("limit \"" + limit + "\""), () -> rpc + " by " + kind + ": " + error);
    }
  }

  private static void assertDelivers(long minBytes, Outcome outcome) {
    assertEquals("", outcome.error());
    assertTrue(outcome.bytes() >= minBytes, () -> outcome.bytes() + " of " + minBytes + " bytes");
  }

  private long count(String prefix) {
    return KVGrpc.newBlockingStub(cluster.channel(0))
        .range(range(prefix).setCountOnly(true).build())
        .getCount();
  }

  private static MethodDescriptor rpc(String name) {
    return GeneratedRequests.rpcs().stream()
        .filter(rpc -> rpc.getName().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private static RangeRequest.Builder range(String prefix) {
    return RangeRequest.newBuilder().setKey(key(prefix)).setRangeEnd(key(prefix + "~"));
  }

  private static DeleteRangeRequest.Builder delete(String prefix) {
    return DeleteRangeRequest.newBuilder().setKey(key(prefix)).setRangeEnd(key(prefix + "~"));
  }

  private static WatchRequest watch(String prefix, long revision) {
    return WatchRequest.newBuilder()
        .setCreateRequest(
            WatchCreateRequest.newBuilder()
                .setKey(key(prefix))
                .setRangeEnd(key(prefix + "~"))
                .setStartRevision(revision)
                .setPrevKv(true))
        .build();
  }

  private static ByteString key(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
