package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.testkit.FreePorts;
import dev.etcdj.testkit.MemberProcess;
import dev.etcdj.testkit.MemberSpec;
import dev.etcdj.testkit.RawHttp2;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: more connections than the process may have file descriptors end no member and fill no
/// log, and clients are served as soon as they are gone.
///
/// Method: a real process with 400 descriptors and 600 connections, of those who say nothing and of
/// those who ask; meanwhile the log needs new files.
@Timeout(180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Slow
class ConnectionFloodTest {
  private static final int DESCRIPTORS = 400;
  private static final int CONNECTIONS = 600;
  private static final int VALUE_BYTES = 1 << 20;
  // More than one segment of the log holds.
  private static final int VALUES = 70;

  private final List<AutoCloseable> connections = new ArrayList<>();
  private int clientPort;
  private int peerPort;
  private String probes = "";
  private MemberProcess member;

  @BeforeAll
  void start(@TempDir Path folder) throws Exception {
    probes = "http://127.0.0.1:" + FreePorts.next();
    MemberSpec spec = new MemberSpec("default", folder.resolve("data"));
    clientPort = spec.clientPort();
    peerPort = spec.peerPort();
    member = new MemberProcess(spec.set("--listen-metrics-urls=" + probes, "--log-level=error"));
    member.under("bash", "-c", "ulimit -n " + DESCRIPTORS + " && exec \"$@\"", "bash");
    member.start();
    member.awaitHealthy(Duration.ofSeconds(120));
  }

  @AfterAll
  void end() throws Exception {
    member.close();
  }

  @AfterEach
  void disconnect() throws Exception {
    for (AutoCloseable connection : connections) {
      connection.close();
    }
    connections.clear();
  }

  /// Puts on a connection of its own, waiting for one at most as long as given.
  private void put(int valueBytes, int times, Duration limit) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", clientPort).usePlaintext().build();
    try {
      for (int i = 0; i < times; i++) {
        KVGrpc.newBlockingStub(channel)
            .withWaitForReady()
            .withDeadlineAfter(limit.toMillis(), TimeUnit.MILLISECONDS)
            .put(
                PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("key-" + i % 20))
                    .setValue(ByteString.copyFrom(new byte[valueBytes]))
                    .build());
      }
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void idleConnectionsKeepNobodyOut() throws Exception {
    for (int i = 0; i < CONNECTIONS; i++) {
      connections.add(new Socket("127.0.0.1", clientPort));
      connections.add(new Socket("127.0.0.1", peerPort));
    }
    put(VALUE_BYTES, VALUES, Duration.ofSeconds(30));
    assertTrue(member.running());
    assertEquals("", member.logText());
  }

  @Test
  void connectionsThatAskLeaveRoomForTheMemberItself() throws Exception {
    // This one was there before.
    ManagedChannel early =
        NettyChannelBuilder.forAddress("127.0.0.1", clientPort).usePlaintext().build();
    connections.add(early::shutdownNow);
    KVGrpc.KVBlockingStub stub = KVGrpc.newBlockingStub(early);
    PutRequest large =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("large"))
            .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]))
            .build();
    stub.put(large);
    for (int i = 0; i < CONNECTIONS; i++) {
      RawHttp2 client = new RawHttp2(clientPort);
      connections.add(client);
      try {
        client.call(1, "etcdserverpb.Watch/Watch");
        client.message(1, new byte[0], false);
        client.flush();
      } catch (SocketException refused) {
        // So it shall be for about half of them.
      }
    }
    try (InputStream health = URI.create(probes + "/health").toURL().openStream()) {
      assertEquals('{', health.read());
    }
    for (int i = 0; i < VALUES; i++) {
      stub.withDeadlineAfter(30, TimeUnit.SECONDS).put(large);
    }
    disconnect();
    put(1, 1, Duration.ofSeconds(10));
    assertEquals("", member.logText());
  }

  @Test
  void whoLeavesDuringItsAnswerCostsNoLine() throws Exception {
    put(VALUE_BYTES, 20, Duration.ofSeconds(30));
    byte[] all =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("key"))
            .setRangeEnd(ByteString.copyFromUtf8("kez"))
            .build()
            .toByteArray();
    for (int i = 0; i < 20; i++) {
      try (RawHttp2 client = new RawHttp2(clientPort)) {
        client.call(1, "etcdserverpb.KV/Range");
        client.message(1, all, true);
        client.flush();
        assertTrue(client.await(RawHttp2.DATA) != null);
      }
    }
    put(1, 1, Duration.ofSeconds(10));
    assertEquals("", member.logText());
  }
}
