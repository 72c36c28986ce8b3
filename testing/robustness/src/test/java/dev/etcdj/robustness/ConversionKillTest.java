package dev.etcdj.robustness;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.DefragmentRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import java.io.File;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.lmdbjava.DbiFlags;
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;

/// Guarantee: SIGKILL during the defragmentation that converts a store of format 2 loses nothing,
/// and neither does one right after it.
///
/// Method: one member process, so that no other member can repair it. It is killed once the new
/// file has reached a random size. `-Dconversions=20` is the long run, `-Dseed=` replays.
@Slow
class ConversionKillTest {
  private static final int ROWS = 500;
  private static final int VALUE_BYTES = 30_000;

  private final long seed = Long.getLong("seed", System.nanoTime());
  private final Random random = new Random(seed);
  private final Map<ByteString, ByteString> acknowledged = new HashMap<>();

  @Test
  void aKillLeavesTheOldFormatOrTheNewOne(@TempDir Path folder) throws Exception {
    System.out.println("seed " + seed);
    Path snap = Files.createDirectories(folder.resolve("m0/member/snap"));
    createFormatTwo(snap.resolve("db"));
    try (ProcessCluster cluster = new ProcessCluster(folder, 1)) {
      cluster.start();
      while (acknowledged.size() < ROWS) {
        put(cluster);
      }
      assertFalse(cluster.storesCompressed(0));
      // A member that finishes before the kill has converted its store, and the rounds go on.
      for (int round = 0; round < Integer.getInteger("conversions", 3); round++) {
        int bytes = 100_000 + random.nextInt(200_000);
        Future<?> done = defragment(cluster);
        do {
          put(cluster);
        } while (copyBytes(snap) < bytes && !done.isDone());
        cluster.member(0).kill();
        System.out.println("killed with a copy of " + copyBytes(snap) + " bytes");
        restartAndCheck(cluster);
      }
      defragment(cluster).get();
      put(cluster);
      cluster.member(0).kill();
      restartAndCheck(cluster);
      assertTrue(cluster.storesCompressed(0));
    }
  }

  /// An empty store. The member adds the other databases.
  private static void createFormatTwo(Path file) {
    try (Env<ByteBuffer> env =
        Env.create().setMaxDbs(1).open(file.toFile(), EnvFlags.MDB_NOSUBDIR)) {
      env.openDbi("etcdj", DbiFlags.MDB_CREATE).put(direct("format"), direct("2"));
    }
  }

  private static ByteBuffer direct(String text) {
    return ByteBuffer.allocateDirect(text.length()).put(text.getBytes(US_ASCII)).flip();
  }

  private static Future<?> defragment(ProcessCluster cluster) {
    return MaintenanceGrpc.newFutureStub(cluster.channel(0))
        .defragment(DefragmentRequest.getDefaultInstance());
  }

  /// The size of the file that a defragmentation is writing, 0 without one.
  private static long copyBytes(Path snap) {
    File[] copies = snap.toFile().listFiles((_, name) -> name.matches("db\\.tmp\\d+"));
    return copies == null || copies.length == 0 ? 0 : copies[0].length();
  }

  /// Values share phrases, so that the conversion trains a dictionary.
  private void put(ProcessCluster cluster) {
    StringBuilder text = new StringBuilder();
    while (text.length() < VALUE_BYTES) {
      new Random(random.nextInt(300)).longs(6).forEach(n -> text.append(Long.toHexString(n)));
    }
    ByteString key = ByteString.copyFromUtf8("key-" + acknowledged.size());
    ByteString value = ByteString.copyFromUtf8(text.toString());
    var _ =
        KVGrpc.newBlockingStub(cluster.channel(0))
            .put(PutRequest.newBuilder().setKey(key).setValue(value).build());
    acknowledged.put(key, value);
  }

  private void restartAndCheck(ProcessCluster cluster) throws Exception {
    cluster.member(0).start();
    cluster.awaitHealthy();
    cluster.reconnect();
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(cluster.channel(0));
    acknowledged.forEach(
        (key, value) ->
            assertEquals(
                value,
                kv.range(RangeRequest.newBuilder().setKey(key).build()).getKvs(0).getValue()));
  }
}
