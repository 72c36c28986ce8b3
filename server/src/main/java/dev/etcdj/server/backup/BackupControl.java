package dev.etcdj.server.backup;

import dev.etcdj.proto.etcdjpb.BackupResponse;
import dev.etcdj.server.api.service.backup.BackupOperations;
import dev.etcdj.server.backup.archive.BackupPoint;
import dev.etcdj.server.backup.upload.BackupHealth;
import dev.etcdj.server.backup.upload.BackupUploader;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;

/// Passes the calls of `etcdctl-j backup` to the uploader.
public record BackupControl(BackupUploader uploader) implements BackupOperations.Control {
  @Override
  public BackupResponse status() {
    BackupHealth health = uploader.status();
    BackupResponse.Builder response =
        BackupResponse.newBuilder()
            .setState(health.state().name().toLowerCase(Locale.ROOT))
            .setReason(health.reason())
            .setRemedy(health.remedy())
            .setAgeMillis(Math.round(health.ageSeconds() * 1e3))
            .setIsUploader(health.isUploader());
    BackupPoint restorable = health.restorable();
    if (restorable != null) {
      response.setTimeline(restorable.timeline()).setRevision(restorable.revision());
    }
    BackupPoint snapshot = health.snapshot();
    if (snapshot != null) {
      response
          .setSnapshotRevision(snapshot.revision())
          .setSnapshotTimeMillis(snapshot.timeMillis());
    }
    return response.build();
  }

  @Override
  public CompletableFuture<Void> snapshot() {
    return uploader.requestSnapshot();
  }

  @Override
  public CompletableFuture<Void> claim() {
    return uploader.requestClaim();
  }
}
