package dev.etcdj.etcdutl.command.member;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.etcdutl.Etcdutl;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.server.embed.EtcdCluster;
import dev.etcdj.server.embed.EtcdServer;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: `recover-quorum --dry-run` tells from a stopped replica's files how much it has, also
/// when its store is behind its WAL. Method: a replica that is stopped at two revisions.
@Timeout(120)
class RecoverQuorumDryRunTest {
  @TempDir Path folder;

  @Test
  void itPrintsWhatARecoveryWouldKeep() throws Exception {
    Path store = folder.resolve("m1/member/snap/db");
    Path earlier = folder.resolve("earlier.db");
    List<String> before;
    try (EtcdCluster cluster = EtcdServer.builder().dataDir(folder).startCluster(1, 1)) {
      put(cluster);
      assertTrue(run(1).getFirst().contains("in use"), "a member runs on it");
      cluster.stop(1);
      before = run(0);
      Files.copy(store, earlier);
      cluster.restart(1);
      put(cluster);
    }
    List<String> after = run(0);
    assertEquals(List.of("Revision: 2", "Revision: 3"), List.of(before.get(1), after.get(1)));
    assertTrue(index(after) > index(before));
    assertFalse(Files.exists(store.resolveSibling("recovering")));

    // As after a crash.
    Files.copy(earlier, store, StandardCopyOption.REPLACE_EXISTING);
    Path wal = Files.move(folder.resolve("m1/member/wal"), folder.resolve("wal"));
    assertTrue(run(1).getFirst().contains("check --wal-dir"));
    List<String> crashed = run(0, "--wal-dir=" + wal, "--force");
    assertEquals(List.of(after.getFirst(), "Revision: 2"), crashed.subList(0, 2));
    assertTrue(crashed.get(2).startsWith("The store has not applied the last "));
    assertFalse(Files.exists(store.resolveSibling("recovering")));
  }

  private static long index(List<String> lines) {
    return Long.parseLong(lines.getFirst().replace("Committed index: ", ""));
  }

  private static void put(EtcdCluster cluster) {
    String address = URI.create(cluster.endpoints().get(1)).getAuthority();
    ManagedChannel channel =
        Grpc.newChannelBuilder(address, InsecureChannelCredentials.create()).build();
    try {
      KVGrpc.newBlockingStub(channel)
          .put(PutRequest.newBuilder().setKey(copyFromUtf8("k")).build());
    } finally {
      channel.shutdownNow();
    }
  }

  private List<String> run(int status, String... flags) {
    List<String> words =
        new ArrayList<>(
            List.of("recover-quorum", "--dry-run", "--data-dir=" + folder.resolve("m1")));
    words.addAll(List.of(flags));
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(text, true, UTF_8);
    assertEquals(status, new Etcdutl(out, out).run(words), () -> text.toString(UTF_8));
    return text.toString(UTF_8).lines().toList();
  }
}
