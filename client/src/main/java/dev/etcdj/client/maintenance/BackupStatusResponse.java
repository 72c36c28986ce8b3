package dev.etcdj.client.maintenance;

import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.proto.etcdjpb.BackupResponse;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// What one etcd-j member knows of its continuous backup.
///
/// Source: etcdjpb.BackupResponse.
///
/// @param state `healthy`, `behind`, `unrestorable`, `failing`, `waiting` or `refused`
/// @param reason why the backup is not healthy; empty if it is
/// @param remedy the step that makes it healthy; empty if it is
/// @param age of the newest state that can be restored; if the member knows none, its uptime
/// @param isUploader whether this member wrote the newest log object
/// @param timeline of the newest state that can be restored; 0 if the member knows none
/// @param revision of that state; 0 if the member knows none
/// @param snapshotRevision of the newest snapshot; 0 if the member knows none
/// @param snapshotTime when it was taken; null if the member knows none
public record BackupStatusResponse(
    ResponseHeader header,
    String state,
    String reason,
    String remedy,
    Duration age,
    boolean isUploader,
    long timeline,
    long revision,
    long snapshotRevision,
    @Nullable Instant snapshotTime) {
  /// Whether a restore would give the cluster's recent state.
  public boolean isHealthy() {
    return state.equals("healthy");
  }

  static BackupStatusResponse of(BackupResponse wire) {
    return new BackupStatusResponse(
        ResponseHeader.of(wire.getHeader()),
        wire.getState(),
        wire.getReason(),
        wire.getRemedy(),
        Duration.ofMillis(wire.getAgeMillis()),
        wire.getIsUploader(),
        wire.getTimeline(),
        wire.getRevision(),
        wire.getSnapshotRevision(),
        wire.getSnapshotRevision() == 0
            ? null
            : Instant.ofEpochMilli(wire.getSnapshotTimeMillis()));
  }
}
