package dev.etcdj.client.maintenance;

import dev.etcdj.client.transport.CallSettings;
import dev.etcdj.client.transport.Calls;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.client.transport.Retry;
import dev.etcdj.client.transport.Transport;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.proto.etcdserverpb.DefragmentRequest;
import dev.etcdj.proto.etcdserverpb.DowngradeRequest;
import dev.etcdj.proto.etcdserverpb.DowngradeRequest.DowngradeAction;
import dev.etcdj.proto.etcdserverpb.HashKVRequest;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.MoveLeaderRequest;
import dev.etcdj.proto.etcdserverpb.StatusRequest;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// How members are doing. What concerns one member is asked of that member, over a connection of
/// its own that lasts for the one question.
///
/// ```java
/// StatusResponse status = client.maintenance().status("http://10.0.0.1:2379").join();
/// ```
///
/// Thread: safe.
public final class Maintenance {
  private final Calls calls;

  /// Over `calls`; see `Client.maintenance`.
  public Maintenance(Calls calls) {
    this.calls = calls;
  }

  /// The same API with other settings.
  public Maintenance with(CallSettings settings) {
    return new Maintenance(calls.with(settings));
  }

  /// State of the member at `endpoint`.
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

  /// Hash of the history that the member at `endpoint` has, up to `revision`; 0: all of it.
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

  /// Frees the space on the disk that the member at `endpoint` no longer uses. Meanwhile it answers
  /// nobody.
  public CompletableFuture<ResponseHeader> defragment(String endpoint) {
    return ask(
        endpoint,
        member ->
            member.unary(
                MaintenanceGrpc.getDefragmentMethod(),
                DefragmentRequest.getDefaultInstance(),
                Retry.READ,
                wire -> ResponseHeader.of(wire.getHeader())));
  }

  /// Has the leader, which must be the member at `endpoint`, hand over to the member `target`.
  public CompletableFuture<ResponseHeader> moveLeader(String endpoint, long target) {
    return ask(
        endpoint,
        member ->
            member.unary(
                MaintenanceGrpc.getMoveLeaderMethod(),
                MoveLeaderRequest.newBuilder().setTargetID(target).build(),
                Retry.WRITE,
                wire -> ResponseHeader.of(wire.getHeader())));
  }

  /// Reads all that the asked member has stored, in the form of its disk: a backup. It has no
  /// timeout of its own.
  public SnapshotReader snapshot() {
    return new SnapshotReader(calls);
  }

  /// The alarms raised in the cluster.
  public CompletableFuture<AlarmResponse> alarms() {
    return alarm(AlarmRequest.newBuilder().setAction(AlarmRequest.AlarmAction.GET), Retry.READ);
  }

  /// Ends an alarm.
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
    return calls.unary(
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

  /// Gives a downgrade up that not every member has gone through.
  public CompletableFuture<DowngradeResponse> cancelDowngrade() {
    return downgrade(DowngradeAction.CANCEL, "");
  }

  private CompletableFuture<DowngradeResponse> downgrade(DowngradeAction action, String version) {
    return calls.unary(
        MaintenanceGrpc.getDowngradeMethod(),
        DowngradeRequest.newBuilder().setAction(action).setVersion(version).build(),
        Retry.WRITE,
        wire -> new DowngradeResponse(ResponseHeader.of(wire.getHeader()), wire.getVersion()));
  }

  private <T> CompletableFuture<T> ask(
      String endpoint, Function<Calls, CompletableFuture<T>> question) {
    Transport member = calls.transport().to(endpoint);
    CompletableFuture<T> answer = question.apply(member.calls(calls.settings()));
    var _ = answer.whenComplete((_, _) -> member.close());
    return answer;
  }
}
