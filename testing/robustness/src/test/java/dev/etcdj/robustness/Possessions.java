package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.AuthGrpc;
import dev.etcdj.proto.etcdserverpb.AuthRoleAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserGetRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserListRequest;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import io.grpc.ManagedChannel;
import java.util.ArrayList;
import java.util.List;

/// What a store holds beside recent writes: keys with a history, deleted ones, leases with their
/// keys, users with their roles.
final class Possessions {
  private static final ByteString FROM = ByteString.copyFromUtf8("old-");
  private static final ByteString TO = ByteString.copyFromUtf8("old.");
  private static final int LEASES = 20;
  private static final long TTL_SECONDS = 100_000;
  private static final int WRITERS = 50;

  private final List<String> known;

  private Possessions(List<String> known) {
    this.known = known;
  }

  /// Writes `count` keys, every tenth of them twice, and deletes every twentieth.
  static Possessions create(ProcessCluster cluster, int count) throws Exception {
    ManagedChannel channel = cluster.channel(cluster.leader());
    for (int lease = 1; lease <= LEASES; lease++) {
      var _ =
          LeaseGrpc.newBlockingStub(channel)
              .leaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(TTL_SECONDS).build());
    }
    var auth = AuthGrpc.newBlockingStub(channel);
    var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName("u").setPassword("p").build());
    var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("r").build());
    var _ =
        auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser("u").setRole("r").build());
    List<Thread> writers = new ArrayList<>();
    for (int writer = 0; writer < WRITERS; writer++) {
      int first = writer;
      writers.add(Thread.ofVirtual().start(() -> write(channel, first, count)));
    }
    for (Thread writer : writers) {
      writer.join();
    }
    return new Possessions(of(channel));
  }

  private static void write(ManagedChannel channel, int first, int count) {
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(channel);
    for (int i = first; i < count; i += WRITERS) {
      ByteString key = FROM.concat(ByteString.copyFromUtf8(Integer.toString(i)));
      for (int version = 0; version < (i % 10 == 0 ? 2 : 1); version++) {
        var _ =
            kv.put(
                PutRequest.newBuilder()
                    .setKey(key)
                    .setValue(ByteString.copyFromUtf8("old " + i + " version " + version))
                    .setLease(i % 100 == 1 ? 1 + i / 100 % LEASES : 0)
                    .build());
      }
      if (i % 20 == 0) {
        var _ = kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(key).build());
      }
    }
  }

  /// Whether all of it is there, at each member.
  void check(ProcessCluster cluster) {
    for (int member : cluster.voters()) {
      assertEquals(known, of(cluster.channel(member)));
    }
  }

  private static List<String> of(ManagedChannel channel) {
    List<String> all = new ArrayList<>();
    RangeRequest count =
        RangeRequest.newBuilder().setKey(FROM).setRangeEnd(TO).setCountOnly(true).build();
    all.add(KVGrpc.newBlockingStub(channel).range(count).getCount() + " keys");
    for (int lease = 1; lease <= LEASES; lease++) {
      var answer =
          LeaseGrpc.newBlockingStub(channel)
              .leaseTimeToLive(
                  LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(true).build());
      all.add(
          "lease of %d s with %d keys".formatted(answer.getGrantedTTL(), answer.getKeysCount()));
    }
    var users =
        AuthGrpc.newBlockingStub(channel).userList(AuthUserListRequest.getDefaultInstance());
    for (String user : users.getUsersList()) {
      var found =
          AuthGrpc.newBlockingStub(channel)
              .userGet(AuthUserGetRequest.newBuilder().setName(user).build());
      all.add("user %s with roles %s".formatted(user, found.getRolesList()));
    }
    return all;
  }
}
