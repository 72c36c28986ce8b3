package dev.etcdj.server.observability.metrics;

import dev.etcdj.server.backup.ContinuousBackup;
import dev.etcdj.server.backup.upload.BackupHealth;
import dev.etcdj.server.backup.upload.BackupUploader;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;

/// The metrics of continuous backup. A member without backup does not export them.
public record BackupMetrics(
    Supplier<BackupHealth> health,
    BooleanSupplier isRefused,
    DoubleSupplier bufferBytes,
    DoubleSupplier uploadedBytes,
    DoubleSupplier failures,
    DoubleSupplier breaks) {

  public static BackupMetrics of(ContinuousBackup backup) {
    BackupUploader uploader = backup.uploader();
    return new BackupMetrics(
        uploader::status,
        uploader::isRefused,
        uploader::bufferBytes,
        backup::uploadedBytes,
        uploader::failures,
        uploader::breaks);
  }

  void addTo(Registry registry) {
    registry
        .gauge(
            "etcdj_backup_age_seconds",
            "The age of the newest state that this member knows to be restorable from the backup.")
        .bind(() -> health.get().ageSeconds());
    registry
        .gauge(
            "etcdj_backup_healthy",
            "Whether a restore would give the cluster's recent state. 1 if it would.")
        .bind(() -> health.get().state() == BackupHealth.State.HEALTHY ? 1 : 0);
    registry.counter(
        "etcdj_backup_breaks_total",
        "The total number of times that this member found objects of the backup missing or damaged.",
        breaks);
    registry
        .gauge("etcdj_backup_uploader", "Whether this member uploads to the backup. 1 if it does.")
        .bind(() -> health.get().isUploader() ? 1 : 0);
    registry
        .gauge("etcdj_backup_refused", "Whether the backup belongs to another cluster. 1 if so.")
        .bind(() -> isRefused.getAsBoolean() ? 1 : 0);
    registry
        .gauge("etcdj_backup_buffer_bytes", "The memory of the entries kept for the backup.")
        .bind(bufferBytes);
    registry.counter(
        "etcdj_backup_uploaded_bytes_total",
        "The total number of bytes sent to the backup.",
        uploadedBytes);
    registry.counter(
        "etcdj_backup_failures_total",
        "The total number of failed attempts to read or write the backup.",
        failures);
  }
}
