package dev.etcdj.client.maintenance;

import dev.etcdj.client.transport.ResponseHeader;
import java.util.List;

/// The status of a member. Sizes are bytes; `leader`, indexes and terms are unsigned.
///
/// @param storageVersion the version of the storage schema; empty if unknown
/// @param leader the ID of the leader, or 0 if the member knows of none
/// @param errors the member's problems, such as alarms
/// @param size the size and quota of the store
/// Source: etcdserverpb.StatusResponse.
public record StatusResponse(
    ResponseHeader header,
    String version,
    String storageVersion,
    Size size,
    long leader,
    Position position,
    boolean isLearner,
    List<String> errors,
    Downgrade downgrade) {

  /// The size of the store.
  public record Size(long db, long dbInUse, long dbQuota) {}

  /// The member's position in the Raft log.
  public record Position(long raftTerm, long raftIndex, long appliedIndex) {}

  /// The state of a downgrade.
  ///
  /// @param present whether the member reported downgrade information
  public record Downgrade(boolean present, boolean enabled, String targetVersion) {}

  /// Converts the protobuf message.
  public static StatusResponse of(dev.etcdj.proto.etcdserverpb.StatusResponse wire) {
    return new StatusResponse(
        ResponseHeader.of(wire.getHeader()),
        wire.getVersion(),
        wire.getStorageVersion(),
        new Size(wire.getDbSize(), wire.getDbSizeInUse(), wire.getDbSizeQuota()),
        wire.getLeader(),
        new Position(wire.getRaftTerm(), wire.getRaftIndex(), wire.getRaftAppliedIndex()),
        wire.getIsLearner(),
        List.copyOf(wire.getErrorsList()),
        new Downgrade(
            wire.hasDowngradeInfo(),
            wire.getDowngradeInfo().getEnabled(),
            wire.getDowngradeInfo().getTargetVersion()));
  }
}
