package dev.etcdj.core.statemachine.state;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.proto.membershippb.DowngradeInfoSetRequest;
import dev.etcdj.raft.log.ConfState;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: the stored bytes stay those of release 0.6.0, because members compare hashes of them
/// and etcd reads them.
class StoredJsonTest {
  @Test
  void aConfiguration() {
    assertEquals("{\"auto_leave\":false}", text(StoredJson.confState(ConfState.EMPTY)));
    ConfState joint = new ConfState(List.of(1L, -1L), List.of(2L), List.of(3L), List.of(4L), true);
    assertEquals(
        "{\"voters\":[1,18446744073709551615],\"learners\":[2],\"voters_outgoing\":[3],"
            + "\"learners_next\":[4],\"auto_leave\":true}",
        text(StoredJson.confState(joint)));
  }

  @Test
  void aDowngrade() {
    var request = DowngradeInfoSetRequest.newBuilder().setVer("3.6.0");
    assertEquals(
        "{\"target-version\":\"\",\"enabled\":false}", text(StoredJson.downgrade(request.build())));
    assertEquals(
        "{\"target-version\":\"3.6.0\",\"enabled\":true}",
        text(StoredJson.downgrade(request.setEnabled(true).build())));
  }

  private static String text(byte[] json) {
    return new String(json, UTF_8);
  }
}
