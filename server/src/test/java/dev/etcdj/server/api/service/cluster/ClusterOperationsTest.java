package dev.etcdj.server.api.service.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.pipeline.Caller;
import dev.etcdj.core.pipeline.Pipeline;
import dev.etcdj.core.pipeline.TestClient;
import dev.etcdj.core.pipeline.UnaryOperation;
import dev.etcdj.core.statemachine.apply.ScriptedRaft;
import dev.etcdj.proto.etcdserverpb.Member;
import dev.etcdj.proto.etcdserverpb.MemberAddRequest;
import dev.etcdj.proto.etcdserverpb.MemberAddResponse;
import dev.etcdj.proto.etcdserverpb.MemberListRequest;
import dev.etcdj.proto.etcdserverpb.MemberListResponse;
import dev.etcdj.proto.etcdserverpb.MemberRemoveRequest;
import dev.etcdj.proto.etcdserverpb.MemberUpdateRequest;
import dev.etcdj.proto.etcdserverpb.MemberUpdateResponse;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.api.service.ServiceFixture;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Guarantee: changes of the members have etcd's answers, and its order of errors when several are
/// due. Method: calls through the pipeline of a member with users, alone in its cluster. Source:
/// cluster.md CLUS-60, CLUS-64, CLUS-75, CLUS-79, CLUS-95, CLUS-96.
class ClusterOperationsTest {
  private final ServiceFixture member = new ServiceFixture();
  private final Pipeline pipeline =
      member.pipeline((call, _) -> member.now(String.valueOf(call.caller().token())));

  private byte[] reply = new byte[0];

  /// The error's text, or nothing and a [#reply].
  private <Q extends MessageLite> String ask(String user, UnaryOperation<Q> operation, Q request) {
    TestClient client = ServiceFixture.connect(pipeline);
    client.caller = new Caller(user, null, null);
    TestClient.Exchange exchange = client.call(operation, request);
    member.machine.run();
    reply = exchange.response;
    return exchange.error;
  }

  private String add(String user, String... urls) {
    return ask(
        user,
        new ClusterOperations.MemberAdd(member.changes, member.headers),
        MemberAddRequest.newBuilder().addAllPeerURLs(List.of(urls)).build());
  }

  private String remove(String user) {
    return ask(
        user,
        new ClusterOperations.MemberRemove(member.changes, member.headers),
        MemberRemoveRequest.newBuilder().setID(ScriptedRaft.SELF).build());
  }

  private String update(String user, long id, String... urls) {
    return ask(
        user,
        new ClusterOperations.MemberUpdate(member.changes, member.headers),
        MemberUpdateRequest.newBuilder().setID(id).addAllPeerURLs(List.of(urls)).build());
  }

  @Test
  void urlsComeBeforePermissionAndThatBeforeTheMajority() {
    member.enableAuth();
    String bad = RpcError.MEMBER_BAD_URLS.text();
    assertEquals(bad, add("alice"));
    assertEquals(bad, add("alice", "ftp://a:1"));
    assertEquals(bad, add("alice", "http://a"));
    assertEquals(bad, add("alice", "http://a:1", "http://a:1/path"));
    assertEquals(bad, update("alice", 1, "nowhere"));
    assertEquals(RpcError.PERMISSION_DENIED.text(), add("alice", "http://a:1"));
    assertEquals(RpcError.PERMISSION_DENIED.text(), remove("alice"));
    assertEquals(RpcError.MEMBER_NOT_ENOUGH_STARTED.text(), remove("root"));
  }

  @Test
  void theAnswerHasTheNewMemberAndAll() throws Exception {
    assertEquals("", add("", " http://b:1", "http://a:1"));
    MemberAddResponse added = MemberAddResponse.parseFrom(reply);
    assertEquals(List.of("http://a:1", "http://b:1"), added.getMember().getPeerURLsList());
    assertEquals(0, added.getHeader().getRevision());
    assertEquals(2, added.getMembersCount());
    long id = added.getMember().getID();
    assertEquals(RpcError.MEMBER_NOT_ENOUGH_STARTED.text(), add("", "http://c:1"));
    assertEquals(RpcError.PEER_URL_EXIST.text(), update("", ScriptedRaft.SELF, "http://a:1"));
    assertEquals("", update("", id, "unix://socket:2"));
    assertEquals(
        1,
        MemberUpdateResponse.parseFrom(reply).getMembersList().stream()
            .filter(one -> one.getID() == id && one.getPeerURLs(0).equals("unix://socket:2"))
            .count());
  }

  /// CLUS-50..52.
  @Test
  void theListIsByIdAndAMemberHasNoNameBeforeItStarts() throws Exception {
    assertEquals("", add("", "http://a:1"));
    long id = MemberAddResponse.parseFrom(reply).getMember().getID();
    ClusterOperations.MemberList list =
        new ClusterOperations.MemberList(member.machine.membership, member.headers);
    int rounds = member.raft.readIndexes.size();

    assertEquals("", ask("", list, MemberListRequest.getDefaultInstance()));
    assertEquals(rounds, member.raft.readIndexes.size());
    MemberListResponse all = MemberListResponse.parseFrom(reply);
    assertEquals(0, all.getHeader().getRevision());
    List<Long> ids = all.getMembersList().stream().map(Member::getID).toList();
    assertEquals(Stream.of(id, ScriptedRaft.SELF).sorted(Long::compareUnsigned).toList(), ids);
    assertEquals(
        Member.newBuilder().setID(id).addPeerURLs("http://a:1").build(),
        all.getMembers(ids.indexOf(id)));

    assertEquals("", ask("", list, MemberListRequest.newBuilder().setLinearizable(true).build()));
    assertEquals(rounds + 1, member.raft.readIndexes.size());
  }
}
