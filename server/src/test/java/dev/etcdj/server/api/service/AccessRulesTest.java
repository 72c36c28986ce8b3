package dev.etcdj.server.api.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.pipeline.Operation;
import dev.etcdj.core.statemachine.auth.Permission;
import dev.etcdj.proto.status.EtcdException;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// Guarantee: each RPC of the public API has a rule about who may call it, and what serves it says
/// the same. An RPC that is new in the descriptors fails here until somebody has thought about it.
/// Source: auth.md AUTH-60..77.
class AccessRulesTest {
  /// What the least request needs, in the words of [Permission]. RPCs of locks and elections do
  /// what they do as their caller, so the calls that they make are asked (AUTH-77).
  private static final Map<String, String> RULES =
      new TreeMap<>(
          Map.ofEntries(
              Map.entry("etcdserverpb.KV/Range", "Read"),
              Map.entry("etcdserverpb.KV/RangeStream", "Read"),
              Map.entry("etcdserverpb.KV/Put", "Write"),
              Map.entry("etcdserverpb.KV/DeleteRange", "Write"),
              Map.entry("etcdserverpb.KV/Txn", "All"),
              Map.entry("etcdserverpb.KV/Compact", "Root"),
              Map.entry("etcdserverpb.Watch/Watch", "Nothing"),
              Map.entry("etcdserverpb.Lease/LeaseGrant", "AnyUser"),
              Map.entry("etcdserverpb.Lease/LeaseRevoke", "All"),
              Map.entry("etcdserverpb.Lease/LeaseKeepAlive", "All"),
              Map.entry("etcdserverpb.Lease/LeaseTimeToLive", "AnyUser"),
              Map.entry("etcdserverpb.Lease/LeaseLeases", "All"),
              Map.entry("etcdserverpb.Cluster/MemberList", "AnyUser"),
              Map.entry("etcdserverpb.Cluster/MemberAdd", "Root"),
              Map.entry("etcdserverpb.Cluster/MemberRemove", "Root"),
              Map.entry("etcdserverpb.Cluster/MemberUpdate", "Root"),
              Map.entry("etcdserverpb.Cluster/MemberPromote", "Root"),
              Map.entry("etcdserverpb.Maintenance/Alarm", "AnyUser"),
              Map.entry("etcdserverpb.Maintenance/Status", "AnyUser"),
              Map.entry("etcdserverpb.Maintenance/HashKV", "Root"),
              Map.entry("etcdserverpb.Maintenance/Hash", "Root"),
              Map.entry("etcdserverpb.Maintenance/Defragment", "Root"),
              Map.entry("etcdserverpb.Maintenance/Snapshot", "Root"),
              Map.entry("etcdserverpb.Maintenance/MoveLeader", "Root"),
              Map.entry("etcdserverpb.Maintenance/Downgrade", "Root"),
              Map.entry("etcdserverpb.Auth/AuthEnable", "Root"),
              Map.entry("etcdserverpb.Auth/AuthDisable", "Root"),
              Map.entry("etcdserverpb.Auth/AuthStatus", "Nothing"),
              Map.entry("etcdserverpb.Auth/Authenticate", "Nothing"),
              Map.entry("etcdserverpb.Auth/UserAdd", "Root"),
              Map.entry("etcdserverpb.Auth/UserGet", "RootOrUser"),
              Map.entry("etcdserverpb.Auth/UserList", "Root"),
              Map.entry("etcdserverpb.Auth/UserDelete", "Root"),
              Map.entry("etcdserverpb.Auth/UserChangePassword", "Root"),
              Map.entry("etcdserverpb.Auth/UserGrantRole", "Root"),
              Map.entry("etcdserverpb.Auth/UserRevokeRole", "Root"),
              Map.entry("etcdserverpb.Auth/RoleAdd", "Root"),
              Map.entry("etcdserverpb.Auth/RoleGet", "RootOrHolder"),
              Map.entry("etcdserverpb.Auth/RoleList", "Root"),
              Map.entry("etcdserverpb.Auth/RoleDelete", "Root"),
              Map.entry("etcdserverpb.Auth/RoleGrantPermission", "Root"),
              Map.entry("etcdserverpb.Auth/RoleRevokePermission", "Root"),
              Map.entry("etcdjpb.Backup/Status", "AnyUser"),
              Map.entry("etcdjpb.Backup/Snapshot", "Root"),
              Map.entry("etcdjpb.Backup/Claim", "Root"),
              Map.entry("etcdjpb.Inspect/Usage", "Root"),
              Map.entry("etcdjpb.Inspect/Top", "Root"),
              Map.entry("etcdjpb.Inspect/WatchStreams", "Root"),
              Map.entry("etcdjpb.Inspect/LeaseHolders", "Root"),
              Map.entry("etcdjpb.Inspect/SlowRequests", "Root"),
              Map.entry("etcdjpb.Inspect/Quotas", "Root"),
              Map.entry("etcdjpb.Inspect/Describe", "Root"),
              Map.entry("etcdjpb.Inspect/RevisionTimes", "Root"),
              Map.entry("etcdjpb.Inspect/History", "Root"),
              Map.entry("v3lockpb.Lock/Lock", "Nothing"),
              Map.entry("v3lockpb.Lock/Unlock", "Nothing"),
              Map.entry("v3electionpb.Election/Campaign", "Nothing"),
              Map.entry("v3electionpb.Election/Proclaim", "Nothing"),
              Map.entry("v3electionpb.Election/Leader", "Nothing"),
              Map.entry("v3electionpb.Election/Observe", "Nothing"),
              Map.entry("v3electionpb.Election/Resign", "Nothing")));

  @Test
  void everyRpcHasARuleAndKeepsIt() throws Exception {
    assertEquals(RULES.keySet(), new TreeSet<>(OperationsTest.methods().keySet()));
    for (Operation<?> operation : new ServiceFixture().services().operations().all()) {
      assertEquals(RULES.get(operation.name()), needs(operation), operation.name());
    }
  }

  private static <Q extends MessageLite> String needs(Operation<Q> operation) {
    return operation.permission(operation.requestPrototype()).getClass().getSimpleName();
  }

  /// The same function answers for each of them: what somebody without a name may do is nothing
  /// that any row of the table has a rule for.
  @Test
  void nobodyGetsPastAnyRule() {
    ServiceFixture member = new ServiceFixture();
    member.enableAuth();
    for (Operation<?> operation : member.services().operations().all()) {
      EtcdException refusal = refusal(member, operation);
      if (RULES.getOrDefault(operation.name(), "").matches("Nothing|RootOrUser")) {
        // Somebody without a name may ask about the user without a name, who never exists.
        assertNull(refusal, operation.name());
      } else if (!operation.name().endsWith("/Txn")) {
        assertEquals("etcdserver: user name is empty", text(refusal), operation.name());
      }
    }
  }

  private static <Q extends MessageLite> EtcdException refusal(
      ServiceFixture member, Operation<Q> operation) {
    Permission needed = operation.permission(operation.requestPrototype());
    return member
        .machine
        .state
        .auth()
        .current()
        .refusal(dev.etcdj.core.statemachine.auth.AuthInfo.NONE, needed, member.machine.leases);
  }

  private static String text(EtcdException refusal) {
    return refusal == null ? "" : refusal.text();
  }
}
