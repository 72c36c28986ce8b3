package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.proto.etcdserverpb.Compare;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.testkit.MemberProcess;
import dev.etcdj.testkit.MemberSpec;
import dev.etcdj.testkit.RawHttp2;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Guarantee: whatever bytes reach a port, the member goes on serving others, and says nothing that
/// looks like a fault of its own.
///
/// Method: valid input of each kind, changed at random and sent to a real process from several
/// connections, while a client writes and reads. `-Dseconds=600` for a long run, `-Dseed=` for the
/// same changes again. With `-Djunit.jupiter.execution.parallel.enabled=true` all kinds are sent at
/// once. How long the client waits is printed; `-Dsenders=3` leaves it enough of a small machine.
@Timeout(value = 1, unit = TimeUnit.HOURS)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.CONCURRENT)
@Slow
class MutatedInputTest {
  private static final int SECONDS = Integer.getInteger("seconds", 2);
  private static final long SEED = Long.getLong("seed", 1);
  private static final int SENDERS = Integer.getInteger("senders", 12);

  private int port;
  private int peerPort;
  private MemberProcess member;
  private int logged;

  private enum Input {
    FRAMES,
    MESSAGES,
    TLS_RECORDS,
    JSON,
    HTTP,
    PEER
  }

  @BeforeAll
  void start(@TempDir Path folder) throws Exception {
    MemberSpec spec = new MemberSpec("default", folder.resolve("data"));
    port = spec.clientPort();
    peerPort = spec.peerPort();
    // Both on one port.
    String urls = spec.clientUrl() + ",https://127.0.0.1:" + port;
    member = new MemberProcess(spec.set("--listen-client-urls=" + urls, "--auto-tls"));
    member.start();
    member.awaitHealthy(Duration.ofSeconds(120));
  }

  @AfterAll
  void end() throws Exception {
    member.close();
  }

  @ParameterizedTest
  @EnumSource
  void othersAreServed(Input input) throws Exception {
    List<byte[]> valid = valid(input);
    Latencies alone =
        writeAndRead(
            input, System.nanoTime() + TimeUnit.SECONDS.toNanos(Math.min(SECONDS, 30)) / 2);
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
    List<Thread> senders = new ArrayList<>();
    int[] sent = new int[SENDERS];
    for (int sender = 0; sender < SENDERS; sender++) {
      int number = sender;
      senders.add(
          Thread.ofVirtual()
              .start(
                  () -> {
                    Random random = new Random(SEED * SENDERS + number);
                    while (System.nanoTime() < end) {
                      byte[] bytes = valid.get(random.nextInt(valid.size()));
                      send(input, changed(input, bytes, random));
                      sent[number]++;
                    }
                  }));
    }
    Latencies beside;
    try {
      beside = writeAndRead(input, end);
    } finally {
      for (Thread sender : senders) {
        sender.join();
      }
    }
    String log = member.logText().substring(logged);
    logged += log.length();
    // On a busy machine the valid requests are slow, and a member logs a burst of 100 of those.
    int burst =
        log.lines()
            .filter(line -> line.contains("slowlog/SlowLines"))
            .limit(100)
            .mapToInt(String::length)
            .sum();
    assertTrue(log.length() - burst < SECONDS * 20_000, () -> "too much log:\n" + log);
    System.out.printf(
        "%s: %d sent, %d bytes of log, %s%n",
        input, Arrays.stream(sent).sum(), log.length(), member.footprint());
    System.out.println("a write and a read, alone: " + alone + "; beside it: " + beside);
    assertTrue(member.running());
    List<String> faults =
        log.lines()
            .filter(
                line ->
                    line.contains("\tat ")
                        || line.contains("\"stacktrace\"")
                        || line.contains("\"level\":\"error\""))
            // A mutated cluster ID is that of another cluster, which a member must report.
            .filter(line -> !line.contains("request cluster ID mismatch"))
            .toList();
    assertEquals(List.of(), faults.subList(0, Math.min(faults.size(), 3)));
  }

  private Latencies writeAndRead(Input input, long end) {
    Latencies latencies = new Latencies();
    int written = 0;
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
    try {
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
      ByteString key = ByteString.copyFromUtf8("/mine/" + input);
      do {
        long began = System.nanoTime();
        ByteString value = ByteString.copyFromUtf8("" + written++);
        long revision =
            kv.withDeadlineAfter(20, TimeUnit.SECONDS)
                .put(PutRequest.newBuilder().setKey(key).setValue(value).build())
                .getHeader()
                .getRevision();
        // As of then: a changed request may well delete it.
        assertEquals(
            value,
            kv.withDeadlineAfter(20, TimeUnit.SECONDS)
                .range(RangeRequest.newBuilder().setKey(key).setRevision(revision).build())
                .getKvs(0)
                .getValue());
        latencies.add(System.nanoTime() - began);
      } while (System.nanoTime() < end);
    } finally {
      channel.shutdownNow();
    }
    return latencies;
  }

  /// What a well-behaved sender writes on a new connection.
  private List<byte[]> valid(Input input) throws Exception {
    return switch (input) {
      case FRAMES, MESSAGES -> {
        List<byte[]> calls = new ArrayList<>();
        for (Call call : CALLS) {
          calls.add(input == Input.FRAMES ? frames(call) : call.request().toByteArray());
        }
        yield calls;
      }
      case TLS_RECORDS -> List.of(clientHello());
      case JSON ->
          List.of(
              ascii("{\"key\":\"Zm9v\",\"value\":\"YmFy\",\"lease\":\"0\",\"prev_kv\":true}"),
              ascii(
                  "{\"key\":\"Zm9v\",\"range_end\":\"Zm9w\",\"limit\":3,\"sort_order\":\"DESCEND\"}"),
              ascii(
                  "{\"compare\":[{\"key\":\"Zm9v\",\"target\":\"VERSION\",\"version\":\"1\"}],"
                      + "\"success\":[{\"request_put\":{\"key\":\"Zm9v\",\"value\":\"YmFy\"}}],"
                      + "\"failure\":[{\"requestRange\":{\"key\":\"Zm9v\"}}]}"));
      case HTTP ->
          List.of(
              ascii("GET /health?serializable=true HTTP/1.1\r\nHost: x\r\nAccept: */*\r\n\r\n"),
              ascii("GET /metrics HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"),
              ascii(
                  "POST /v3/kv/range HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\n"
                      + "Transfer-Encoding: chunked\r\n\r\n10\r\n{\"key\":\"Zm9v\"  \r\n0\r\n\r\n"),
              ascii("POST /v3/kv/put HTTP/1.0\r\nContent-Length: 16\r\n\r\n{\"key\":\"Zm9v\"} "));
      case PEER -> {
        String ids = "X-Etcd-Cluster-ID: " + member.clusterId() + "\r\nX-Server-From: 7\r\n";
        yield List.of(
            ascii("GET /members HTTP/1.1\r\nHost: x\r\n\r\n"),
            ascii(
                "GET /raft/stream/message/7 HTTP/1.1\r\nHost: x\r\nX-Server-Version: 3.7.1\r\n"
                    + "X-Min-Cluster-Version: 3.0.0\r\nX-Raft-To: 1\r\n"
                    + ids
                    + "\r\n"),
            ascii(
                "POST /raft HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n"
                    + ids
                    + "\r\n\b\b\020\1\030\7 \1(\1"),
            ascii(
                "POST /raft/snapshot HTTP/1.1\r\nHost: x\r\nContent-Length: 30\r\n"
                    + ids
                    + "\r\n\0\0\0\0\0\0\0\7\b\7\020\1\030\7 snapshot contents"));
      }
    };
  }

  private record Call(String method, MessageLite request) {}

  private static final ByteString KEY = ByteString.copyFromUtf8("some key");

  private static final List<Call> CALLS =
      List.of(
          new Call(
              "KV/Range",
              RangeRequest.newBuilder().setKey(KEY).setRangeEnd(KEY).setLimit(5).build()),
          new Call(
              "KV/Put", PutRequest.newBuilder().setKey(KEY).setValue(KEY).setPrevKv(true).build()),
          new Call("KV/DeleteRange", DeleteRangeRequest.newBuilder().setKey(KEY).build()),
          new Call(
              "KV/Txn",
              TxnRequest.newBuilder()
                  .addCompare(Compare.newBuilder().setKey(KEY).setVersion(1))
                  .addSuccess(
                      RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(KEY)))
                  .addFailure(
                      RequestOp.newBuilder()
                          .setRequestTxn(
                              TxnRequest.newBuilder()
                                  .addSuccess(
                                      RequestOp.newBuilder()
                                          .setRequestRange(RangeRequest.newBuilder().setKey(KEY)))))
                  .build()),
          new Call("Lease/LeaseGrant", LeaseGrantRequest.newBuilder().setTTL(5).setID(77).build()),
          new Call("Lease/LeaseKeepAlive", LeaseKeepAliveRequest.newBuilder().setID(77).build()),
          new Call(
              "Watch/Watch",
              WatchRequest.newBuilder()
                  .setCreateRequest(
                      WatchCreateRequest.newBuilder()
                          .setKey(KEY)
                          .setStartRevision(1)
                          .setFragment(true))
                  .build()));

  private byte[] changed(Input input, byte[] valid, Random random) {
    byte[] changed = new Mutator(random).mutate(valid);
    return switch (input) {
      case FRAMES, TLS_RECORDS, HTTP, PEER -> changed;
      // The rest stays valid, so that the change gets as far as it can.
      case MESSAGES -> {
        String method = CALLS.get(random.nextInt(CALLS.size())).method();
        yield frames(method, changed);
      }
      case JSON -> {
        String path = List.of("put", "range", "txn", "deleterange").get(random.nextInt(4));
        String head =
            "POST /v3/kv/%s HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n"
                .formatted(path, changed.length);
        yield joined(ascii(head), changed);
      }
    };
  }

  private static byte[] frames(Call call) {
    return frames(call.method(), call.request().toByteArray());
  }

  /// Preface, settings, and one call.
  private static byte[] frames(String method, byte[] message) {
    byte[] headers = RawHttp2.headersOf("etcdserverpb." + method);
    ByteBuffer prefixed = ByteBuffer.allocate(5 + message.length);
    prefixed.put((byte) 0).putInt(message.length).put(message);
    return joined(
        ascii("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
        frame(RawHttp2.SETTINGS, 0, 0, new byte[0]),
        frame(RawHttp2.HEADERS, RawHttp2.END_HEADERS, 1, headers),
        frame(RawHttp2.DATA, RawHttp2.END_STREAM, 1, prefixed.array()));
  }

  private static byte[] frame(int type, int flags, int stream, byte[] payload) {
    return ByteBuffer.allocate(9 + payload.length)
        .putInt(payload.length << 8 | type)
        .put((byte) flags)
        .putInt(stream)
        .put(payload)
        .array();
  }

  private static byte[] clientHello() throws Exception {
    SSLEngine engine = SSLContext.getDefault().createSSLEngine();
    engine.setUseClientMode(true);
    ByteBuffer hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
    engine.wrap(ByteBuffer.allocate(0), hello);
    byte[] bytes = new byte[hello.flip().remaining()];
    hello.get(bytes);
    return bytes;
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  private static byte[] joined(byte[]... parts) {
    ByteArrayOutputStream joined = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      joined.writeBytes(part);
    }
    return joined.toByteArray();
  }

  /// Waits a moment for an answer: what comes after the first bytes is not looked at.
  private void send(Input input, byte[] bytes) {
    try (Socket socket = new Socket("127.0.0.1", input == Input.PEER ? peerPort : port)) {
      socket.setSoTimeout(10);
      socket.getOutputStream().write(bytes);
      var _ = socket.getInputStream().read(new byte[1 << 10]);
      var _ = socket.getInputStream().read(new byte[1 << 10]);
    } catch (IOException e) {
      // Silence, or the connection was ended: either is right.
    }
  }
}
