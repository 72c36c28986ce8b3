package dev.etcdj.core.statemachine.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.CodedOutputStream;
import dev.etcdj.core.statemachine.state.Command;
import dev.etcdj.proto.check.InvariantViolation;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: the v2 entries that etcd 3.5 writes for itself are applied, and no other v2 entry is
/// taken for a v3 request. Source: `publish` and `updateClusterVersionV2` in etcd 3.5's server.go.
class V2RequestsTest {
  /// etcd writes every field, also the empty ones.
  private static byte[] request(String method, String path, String value) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    out.writeUInt64(1, -7);
    out.writeString(2, method);
    out.writeString(3, path);
    out.writeString(4, value);
    out.writeBool(5, false);
    out.writeString(6, "");
    for (int field : new int[] {7, 9, 10, 11, 12, 13, 14, 15, 16}) {
      out.writeUInt64(field, 0);
    }
    out.flush();
    return bytes.toByteArray();
  }

  @Test
  void aMemberPublishesItself() throws IOException {
    byte[] entry =
        request(
            "PUT",
            "/0/members/8e9e05c52164694d/attributes",
            "{\"name\":\"a\",\"clientURLs\":[\"http://a:2379\"]}");
    assertEquals(-7, EntryDecoder.header(entry).requestId());
    var set =
        assertInstanceOf(Command.MemberAttributes.class, EntryDecoder.command(entry)).request();
    assertEquals(0x8e9e05c52164694dL, set.getMemberID());
    assertEquals("a", set.getMemberAttributes().getName());
    assertEquals(List.of("http://a:2379"), set.getMemberAttributes().getClientUrlsList());
  }

  @Test
  void theLeaderSetsTheClusterVersion() throws IOException {
    Command command = EntryDecoder.command(request("PUT", "/0/version", "3.5.0"));
    assertEquals(
        "3.5.0", assertInstanceOf(Command.ClusterVersion.class, command).request().getVer());
  }

  @Test
  void requestsOfV2ClientsAreRefused() throws IOException {
    for (byte[] entry : List.of(request("PUT", "/1/key", "v"), request("SYNC", "", ""))) {
      assertThrows(InvariantViolation.class, () -> EntryDecoder.command(entry));
    }
  }

  @Test
  void aV3RequestMayBeginWithItsId() throws IOException {
    var request = InternalRaftRequest.newBuilder().setID(7).setPut(PutRequest.getDefaultInstance());
    assertInstanceOf(Command.Put.class, EntryDecoder.command(request.build().toByteArray()));
  }
}
