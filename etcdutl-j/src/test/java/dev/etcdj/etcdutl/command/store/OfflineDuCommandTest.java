package dev.etcdj.etcdutl.command.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.etcdutl.Etcdutl;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.SnapshotRequest;
import dev.etcdj.server.embed.EtcdServer;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: `du` gives the same figures for a stopped member, its snapshot, and a restore of
/// that.
class OfflineDuCommandTest {
  private static final String TABLE =
      """
        SIZE    LIVE  HISTORY  KEYS  PREFIX
      6.0 kB  5.0 kB   1.0 kB     3  (all)
      6.0 kB  5.0 kB   1.0 kB     2  /r/
      6.0 kB  5.0 kB   1.0 kB     1  /r/pods/
        14 B    14 B      0 B     1  /r/\\x1b"\\xff/
        13 B     0 B     13 B     0  /gone/
         5 B     5 B      0 B     1  (other)
      """;

  @TempDir static Path folder;
  private static String whileRunning;

  @BeforeAll
  static void writeAndStop() throws Exception {
    try (EtcdServer server = EtcdServer.builder().dataDir(folder.resolve("data")).start()) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(server.clientAddresses().getFirst())
              .usePlaintext()
              .build();
      try {
        put(channel, "/r/pods/a", 991);
        put(channel, "/r/pods/a", 4_991);
        put(channel, "/r/\u001b\"ÿ/k", 6);
        put(channel, "a:b.c", 0);
        put(channel, "/gone/", 1);
        var _ =
            KVGrpc.newBlockingStub(channel)
                .deleteRange(DeleteRangeRequest.newBuilder().setKey(bytes("/gone/")).build());
        List<ByteString> parts = new ArrayList<>();
        MaintenanceGrpc.newBlockingStub(channel)
            .snapshot(SnapshotRequest.getDefaultInstance())
            .forEachRemaining(part -> parts.add(part.getBlob()));
        Files.write(folder.resolve("backup.db"), ByteString.copyFrom(parts).toByteArray());
        whileRunning = run(1, "du DIR/data");
      } finally {
        channel.shutdownNow();
      }
    }
  }

  @Test
  void aMemberItsSnapshotAndARestoreHaveTheSameFigures() {
    assertEquals(TABLE, run(0, "du DIR/data"));
    assertEquals(TABLE, run(0, "du DIR/backup.db"));
    run(0, "snapshot restore DIR/backup.db --data-dir DIR/new --bump-revision 9 --mark-compacted");
    assertEquals(TABLE, run(0, "du DIR/new"));
  }

  @Test
  void jsonHasExactFigures() {
    assertEquals(
        """
        {"revision":7,"more":false,\
        "total":{"prefix":"/r/","depth":0,"keys":2,"live_bytes":5014,"history_bytes":1000},\
        "prefixes":[{"prefix":"/r/pods/","depth":1,"keys":1,"live_bytes":5000,"history_bytes":1000},\
        {"prefix":"/r/\\\\x1b\\"\\\\xff/","depth":1,"keys":1,"live_bytes":14,"history_bytes":0}]}
        """,
        run(0, "du DIR/backup.db /r/ -w json"));
  }

  @Test
  void theLimitKeepsTheLargest() {
    assertHas(
        """
        6.0 kB  5.0 kB   1.0 kB     1  /r/pods/
          14 B    14 B      0 B     1  /r/ (other)
          18 B     5 B     13 B     1  (other)
        Smaller prefixes are not listed""",
        run(0, "du DIR/backup.db --limit 2"));
    assertHas(
        "\"other\":{\"keys\":1,\"live_bytes\":5,\"history_bytes\":13}},\"prefixes\"",
        run(0, "du DIR/backup.db --limit 2 -w json"));
  }

  @Test
  void otherSeparatorsAreSuggestedAndUsed() {
    assertHas("Try --separators=/:. ", run(0, "du DIR/backup.db a"));
    assertHas("1  a:b.\n", run(0, "du DIR/backup.db --separators=/:."));
    assertHas("--separators must be", run(128, "du DIR/backup.db --separators=é"));
  }

  @Test
  void whatCannotBeReadIsNamed() {
    assertHas("in use", whileRunning);
    assertHas("is no data directory", run(1, "du DIR"));
    assertHas("no such file or directory", run(1, "du DIR/missing.db"));
    assertHas("requires a snapshot file", run(128, "du"));
  }

  private static void put(ManagedChannel channel, String key, int valueBytes) {
    PutRequest put =
        PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes("v".repeat(valueBytes))).build();
    var _ = KVGrpc.newBlockingStub(channel).put(put);
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFrom(text, ISO_8859_1);
  }

  private static void assertHas(String part, String text) {
    assertTrue(text.contains(part), text);
  }

  private static String run(int status, String line) {
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(printed, true, UTF_8);
    int exit =
        new Etcdutl(out, out).run(List.of(line.replace("DIR", folder.toString()).split(" ")));
    assertEquals(status, exit, printed.toString(UTF_8));
    return printed.toString(UTF_8);
  }
}
