package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.proto.etcdserverpb.AuthGrpc;
import dev.etcdj.proto.etcdserverpb.AuthRoleAddRequest;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.HashKVRequest;
import dev.etcdj.proto.etcdserverpb.HashRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseRevokeRequest;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchGrpc;
import dev.etcdj.proto.etcdserverpb.WatchProgressRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import io.grpc.stub.StreamObserver;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantees that what a member exports about its store, leases, watches and alarms moves when
/// what it counts takes place. Method: a real member, real calls, its own `/metrics` before and
/// after.
class MetricsMoveTest {
  private TestMember member;
  private KVGrpc.KVBlockingStub kv;

  @BeforeEach
  void start() throws Exception {
    member = TestMember.alone();
    kv = KVGrpc.newBlockingStub(member.channel());
  }

  @AfterEach
  void close() {
    member.close();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static PutRequest put(String key, String value) {
    return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).build();
  }

  private Map<String, Double> before(String... names) {
    Map<String, Double> values = new TreeMap<>();
    for (String name : names) {
      values.put(name, member.metric(name));
    }
    return values;
  }

  private void awaitRise(Map<String, Double> before) throws InterruptedException {
    for (var metric : before.entrySet()) {
      try {
        TestMember.await(() -> member.metric(metric.getKey()) > metric.getValue());
      } catch (AssertionError e) {
        throw new AssertionError(metric.getKey() + " stays at " + metric.getValue(), e);
      }
    }
  }

  @Test
  void theStoresOwn() throws Exception {
    Map<String, Double> before =
        before(
            "etcd_mvcc_range_total",
            "etcd_mvcc_put_total",
            "etcd_mvcc_delete_total",
            "etcd_mvcc_txn_total",
            "etcd_debugging_mvcc_current_revision",
            "etcd_debugging_mvcc_total_put_size_in_bytes",
            "etcd_mvcc_hash_rev_duration_seconds_count",
            "etcd_mvcc_hash_duration_seconds_count",
            "etcd_disk_wal_write_duration_seconds_count",
            "etcd_server_range_duration_seconds_count{success=\"true\"}",
            "etcd_server_request_duration_seconds_count{success=\"true\",type=\"Range\"}",
            "etcd_disk_wal_fsync_duration_seconds_count",
            "etcd_server_proposals_applied_total",
            "etcd_server_proposals_committed_total",
            "etcd_debugging_mvcc_compact_revision",
            "etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds_count",
            "etcd_debugging_disk_backend_commit_rebalance_duration_seconds_count",
            "etcd_debugging_disk_backend_commit_spill_duration_seconds_count",
            "etcd_debugging_disk_backend_commit_write_duration_seconds_count",
            "etcd_debugging_mvcc_db_compaction_keys_total",
            "etcd_debugging_mvcc_db_compaction_last",
            "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds_count",
            "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_count");
    double keys = member.metric("etcd_debugging_mvcc_keys_total");
    Map<String, Double> timed =
        before(
            "etcd_server_apply_duration_seconds_count{op=\"Put\",success=\"true\",version=\"v3\"}",
            "etcd_server_request_duration_seconds_count{success=\"true\",type=\"Txn\"}",
            "etcdj_server_write_stage_duration_seconds_count{stage=\"queue\"}",
            "etcdj_server_write_stage_duration_seconds_count{stage=\"fsync\"}",
            "etcdj_server_write_stage_duration_seconds_count{stage=\"quorum\"}",
            "etcdj_server_write_stage_duration_seconds_count{stage=\"apply\"}");
    var _ = kv.put(put("a", "1"));
    var _ = kv.put(put("a", "2"));
    var _ = kv.put(put("b", "1"));
    var _ = kv.put(put("c", "1"));
    var _ = kv.range(RangeRequest.newBuilder().setKey(bytes("a")).build());
    var _ =
        kv.txn(
            TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestPut(put("d", "1")))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put("e", "1")))
                .build());
    var deleted = kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(bytes("c")).build());
    var _ =
        MaintenanceGrpc.newBlockingStub(member.channel())
            .hashKV(HashKVRequest.getDefaultInstance());
    var _ =
        MaintenanceGrpc.newBlockingStub(member.channel()).hash(HashRequest.getDefaultInstance());
    var _ =
        kv.compact(
            CompactionRequest.newBuilder()
                .setRevision(deleted.getHeader().getRevision())
                .setPhysical(true)
                .build());
    // The index is cleaned by the writes that follow.
    TestMember.await(() -> member.metric("etcd_debugging_mvcc_db_compaction_last") > 0);
    var _ = kv.put(put("a", "3"));
    awaitRise(before);
    awaitRise(timed);
    assertEquals(keys + 4, member.metric("etcd_debugging_mvcc_keys_total"));
    assertEquals(2.0, member.metric("etcd_debugging_mvcc_db_compaction_keys_total"));
  }

  @Test
  void raftSnapshots() throws Exception {
    Map<String, Double> before =
        before(
            "etcd_snap_fsync_duration_seconds_count",
            "etcd_debugging_snap_save_marshalling_duration_seconds_count",
            "etcd_debugging_snap_save_total_duration_seconds_count");
    for (int i = 0; i <= TestMember.SNAPSHOT_COUNT; i++) {
      var _ = kv.put(put("a", "1"));
    }
    awaitRise(before);
  }

  @Test
  void users() throws Exception {
    Map<String, Double> before = before("etcd_debugging_auth_revision");
    var _ =
        AuthGrpc.newBlockingStub(member.channel())
            .roleAdd(AuthRoleAddRequest.newBuilder().setName("r").build());
    awaitRise(before);
  }

  @Test
  void leases() throws Exception {
    Map<String, Double> before =
        before(
            "etcd_debugging_lease_granted_total",
            "etcd_debugging_lease_revoked_total",
            "etcd_debugging_lease_renewed_total",
            "etcd_debugging_lease_ttl_total_count",
            "etcd_debugging_server_lease_expired_total");
    var leases = LeaseGrpc.newBlockingStub(member.channel());
    var _ = leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(5).setTTL(2).build());
    var _ = leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(6).setTTL(60).build());
    var renewals = LeaseGrpc.newStub(member.channel()).leaseKeepAlive(new Ignored<>());
    renewals.onNext(LeaseKeepAliveRequest.newBuilder().setID(6).build());
    TestMember.await(() -> member.metric("etcd_debugging_lease_renewed_total") > 0);
    var _ = leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(6).build());
    member.advance(TimeUnit.SECONDS.toNanos(4));
    awaitRise(before);
    renewals.onCompleted();
  }

  @Test
  void watches() throws Exception {
    Map<String, Double> before =
        before(
            "etcd_debugging_mvcc_watch_stream_total",
            "etcd_debugging_mvcc_watcher_total",
            "etcd_debugging_mvcc_events_total",
            "etcd_debugging_server_watch_send_loop_control_stream_duration_seconds_count",
            "etcd_debugging_server_watch_send_loop_progress_duration_seconds_count",
            "etcd_debugging_server_watch_send_loop_watch_stream_duration_seconds_count",
            "etcd_debugging_server_watch_send_loop_watch_stream_duration_per_event_seconds_count");
    StreamObserver<WatchRequest> watch =
        WatchGrpc.newStub(member.channel()).watch(new Ignored<WatchResponse>());
    watch.onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(bytes("w")))
            .build());
    TestMember.await(() -> member.metric("etcd_debugging_mvcc_watcher_total") > 0);
    var _ = kv.put(put("w", "1"));
    TestMember.await(() -> member.metric("etcd_debugging_mvcc_events_total") > 0);
    watch.onNext(
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build());
    awaitRise(before);
    watch.onError(new IllegalStateException("the test goes away"));
    TestMember.await(() -> member.metric("etcd_debugging_mvcc_watch_stream_total") == 0);
  }

  @Test
  void alarms() {
    var maintenance = MaintenanceGrpc.newBlockingStub(member.channel());
    String name =
        "etcd_debugging_server_alarms{alarm_type=\"NOSPACE\",server_id=\"%x\"}"
            .formatted(member.server().memberId());
    AlarmRequest alarm =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
            .setMemberID(member.server().memberId())
            .setAlarm(AlarmType.NOSPACE)
            .build();
    var _ = maintenance.alarm(alarm);
    assertEquals(1, member.metric(name));
    var _ =
        maintenance.alarm(alarm.toBuilder().setAction(AlarmRequest.AlarmAction.DEACTIVATE).build());
    assertEquals(0, member.metric(name));
    assertTrue(member.metric("etcd_server_quota_backend_bytes") != 0);
  }

  /// Takes answers and says nothing.
  private static final class Ignored<T> implements StreamObserver<T> {
    @Override
    public void onNext(T value) {}

    @Override
    public void onError(Throwable why) {}

    @Override
    public void onCompleted() {}
  }
}
