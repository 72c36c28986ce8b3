package dev.etcdj.server.durable;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.mvcc.bbolt.BboltWriter;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.membership.Member;
import dev.etcdj.server.membership.MemberJson;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: who starts a member on etcd's data is told the command that takes them over, and it
/// differs where one member's file would not do for all. Method: bbolt files.
class EtcdsDataTest {
  private static final URI PEER = URI.create("http://10.0.0.1:2380");
  @TempDir Path folder;

  private String refusal(int members) throws Exception {
    DataDir dir = new DataDir(folder.resolve("m1"));
    Files.createDirectories(dir.snap());
    try (BboltWriter writer = BboltWriter.create(dir.db())) {
      writer.bucket("members");
      for (byte id = 1; id <= members; id++) {
        List<String> urls = List.of("http://10.0.0." + id + ":2380");
        writer.put(
            new byte[] {id}, MemberJson.encode(new Member(id, "m" + id, urls, urls, id > 3)));
      }
      writer.finish();
    }
    ServerConfig config =
        ServerConfig.builder()
            .identity(identity -> identity.name("m1").advertisePeerUrls(List.of(PEER)))
            .cluster(cluster -> cluster.initialMembers("m1=" + PEER).token("my cluster"))
            .storage(storage -> storage.dataDir(dir.root()))
            .build();
    String text =
        assertThrows(StartException.class, () -> dir.requireOwnStore(config)).getMessage();
    assertEquals(1, text.lines().count());
    assertTrue(text.contains("is the data directory of an etcd member"), text);
    return text.substring(text.indexOf('`') + 1, text.lastIndexOf('`')).replace("" + folder, "");
  }

  @Test
  void oneMembersStoreIsRestoredInPlace() throws Exception {
    assertEquals(
        "bin/etcdutl-j snapshot restore /m1/member/snap/db --skip-hash-check --data-dir /m1.etcd-j"
            + " --name m1 --initial-cluster m1=http://10.0.0.1:2380 --initial-cluster-token"
            + " 'my cluster' --initial-advertise-peer-urls http://10.0.0.1:2380",
        refusal(1));
  }

  /// The flags are those of a founder, to whom two voters and a learner were added.
  @Test
  void severalMembersBeginWithOneBackup() throws Exception {
    assertEquals(
        "bin/etcdutl-j snapshot restore backup.db --data-dir /m1.etcd-j --name m1 --initial-cluster"
            + " m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380,m3=http://10.0.0.3:2380"
            + " --initial-advertise-peer-urls http://10.0.0.1:2380",
        refusal(4));
  }
}
