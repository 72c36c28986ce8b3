package dev.etcdj.client.maintenance;

import dev.etcdj.client.internal.Calls;
import dev.etcdj.client.internal.Retry;
import dev.etcdj.client.internal.Transport;
import dev.etcdj.client.transport.CallSettings;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.proto.etcdjpb.BackupGrpc;
import dev.etcdj.proto.etcdjpb.BackupRequest;
import dev.etcdj.proto.etcdjpb.BackupResponse;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.proto.etcdserverpb.DefragmentRequest;
import dev.etcdj.proto.etcdserverpb.DowngradeRequest;
import dev.etcdj.proto.etcdserverpb.DowngradeRequest.DowngradeAction;
import dev.etcdj.proto.etcdserverpb.HashKVRequest;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.MoveLeaderRequest;
import dev.etcdj.proto.etcdserverpb.StatusRequest;
import io.grpc.MethodDescriptor;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Member status, alarms, defragmentation and backups. A call that names an endpoint opens a
/// separate connection to that member for the duration of the call.
///
/// ```java
/// StatusResponse status = client.maintenance().status("http://10.0.0.1:2379").join();
/// ```
///
/// Thread: safe.
public final class Maintenance {
  private final Calls calls;

  /// Creates the API for `Client.maintenance`.
  ///
  /// @hidden
  public Maintenance(Calls calls) {
    this.calls = calls;
  }

  /// Returns a view of this API with other settings.
  public Maintenance with(CallSettings settings) {
    return new Maintenance(calls.with(settings));
  }

  /// Returns the status of the member at `endpoint`.
  public CompletableFuture<StatusResponse> status(String endpoint) {
    return ask(
        endpoint,
        member ->
            member.unary(
                MaintenanceGrpc.getStatusMethod(),
                StatusRequest.getDefaultInstance(),
                Retry.READ,
                StatusResponse::of));
  }

  /// Returns a hash of the key history on the member at `endpoint`, up to `revision`. Pass 0 for
  /// the current revision.
  public CompletableFuture<HashKvResponse> hashKv(String endpoint, long revision) {
    return ask(
        endpoint,
        member ->
            member.unary(
                MaintenanceGrpc.getHashKVMethod(),
                HashKVRequest.newBuilder().setRevision(revision).build(),
                Retry.READ,
                wire ->
                    new HashKvResponse(
                        ResponseHeader.of(wire.getHeader()),
                        Integer.toUnsignedLong(wire.getHash()),
                        wire.getCompactRevision(),
                        wire.getHashRevision())));
  }

  /// Shrinks the store file of the member at `endpoint`. An etcd member blocks reads and writes
  /// meanwhile; an etcd-j member keeps serving.
  public CompletableFuture<ResponseHeader> defragment(String endpoint) {
    return ask(
        endpoint,
        member ->
            member.unary(
                MaintenanceGrpc.getDefragmentMethod(),
                DefragmentRequest.getDefaultInstance(),
                wire -> ResponseHeader.of(wire.getHeader())));
  }

  /// Transfers leadership to the member `target`. The member at `endpoint` must be the leader.
  public CompletableFuture<ResponseHeader> moveLeader(String endpoint, long target) {
    return ask(
        endpoint,
        member ->
            member.unary(
                MaintenanceGrpc.getMoveLeaderMethod(),
                MoveLeaderRequest.newBuilder().setTargetID(target).build(),
                wire -> ResponseHeader.of(wire.getHeader())));
  }

  /// Streams a backup of one member's store. The call has no timeout.
  public SnapshotReader snapshot() {
    return new SnapshotReader(calls);
  }

  /// Returns what the member at `endpoint` knows of its continuous backup. It fails with
  /// `UNIMPLEMENTED` on etcd, and with `FAILED_PRECONDITION` on a member without `--backup-url`.
  public CompletableFuture<BackupStatusResponse> backupStatus(String endpoint) {
    return backup(endpoint, BackupGrpc.getStatusMethod(), Retry.READ);
  }

  /// Has the member at `endpoint` upload a snapshot to its continuous backup. The result comes when
  /// the snapshot is complete, so the call needs a long timeout.
  public CompletableFuture<BackupStatusResponse> backupSnapshot(String endpoint) {
    return backup(endpoint, BackupGrpc.getSnapshotMethod(), Retry.WRITE);
  }

  /// Lets the cluster of the member at `endpoint` continue another cluster's backup with a new
  /// timeline, which stops that cluster. It fails while the member sees that cluster upload. The
  /// result comes when this cluster can be restored, so the call needs a long timeout.
  public CompletableFuture<BackupStatusResponse> claimBackup(String endpoint) {
    return backup(endpoint, BackupGrpc.getClaimMethod(), Retry.WRITE);
  }

  private CompletableFuture<BackupStatusResponse> backup(
      String endpoint, MethodDescriptor<BackupRequest, BackupResponse> method, Retry retry) {
    return ask(
        endpoint,
        member ->
            member.unary(
                method, BackupRequest.getDefaultInstance(), retry, BackupStatusResponse::of));
  }

  /// Lists the cluster's active alarms.
  public CompletableFuture<AlarmResponse> alarms() {
    return alarm(AlarmRequest.newBuilder().setAction(AlarmRequest.AlarmAction.GET), Retry.READ);
  }

  /// Clears an alarm.
  ///
  /// @return the alarm, if it was raised
  public CompletableFuture<AlarmResponse> disarm(Alarm alarm) {
    return alarm(
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
            .setMemberID(alarm.memberId())
            .setAlarm(AlarmType.valueOf(alarm.type())),
        Retry.WRITE);
  }

  private CompletableFuture<AlarmResponse> alarm(AlarmRequest.Builder request, Retry retry) {
    return calls
        .needingLeader()
        .unary(
            MaintenanceGrpc.getAlarmMethod(),
            request.build(),
            retry,
            wire ->
                new AlarmResponse(
                    ResponseHeader.of(wire.getHeader()),
                    wire.getAlarmsList().stream()
                        .map(alarm -> new Alarm(alarm.getMemberID(), name(alarm.getAlarm())))
                        .toList()));
  }

  private static String name(AlarmType type) {
    return type == AlarmType.UNRECOGNIZED ? AlarmType.NONE.name() : type.name();
  }

  /// Asks whether the cluster could be downgraded to `version`, such as `3.6`.
  public CompletableFuture<DowngradeResponse> validateDowngrade(String version) {
    return downgrade(DowngradeAction.VALIDATE, version);
  }

  /// Prepares the cluster for members of `version`, such as `3.6`.
  public CompletableFuture<DowngradeResponse> enableDowngrade(String version) {
    return downgrade(DowngradeAction.ENABLE, version);
  }

  /// Cancels a downgrade that has not completed on all members.
  public CompletableFuture<DowngradeResponse> cancelDowngrade() {
    return downgrade(DowngradeAction.CANCEL, "");
  }

  private CompletableFuture<DowngradeResponse> downgrade(DowngradeAction action, String version) {
    return calls
        .needingLeader()
        .unary(
            MaintenanceGrpc.getDowngradeMethod(),
            DowngradeRequest.newBuilder().setAction(action).setVersion(version).build(),
            wire -> new DowngradeResponse(ResponseHeader.of(wire.getHeader()), wire.getVersion()));
  }

  private <T> CompletableFuture<T> ask(
      String endpoint, Function<Calls, CompletableFuture<T>> question) {
    Transport member = calls.transport().to(endpoint);
    CompletableFuture<T> answer = question.apply(member.calls(calls.settings()));
    var unused = answer.whenComplete((result, error) -> member.close());
    return answer;
  }
}
