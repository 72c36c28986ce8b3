package dev.etcdj.server.member.metrics;

import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;

/// The metrics of continuous backup. A member without backup does not export them.
public record BackupMetrics(
    DoubleSupplier ageSeconds,
    BooleanSupplier isUploader,
    BooleanSupplier isRefused,
    DoubleSupplier bufferBytes,
    DoubleSupplier uploadedBytes,
    DoubleSupplier failures) {

  void addTo(Registry registry) {
    registry
        .gauge(
            "etcdj_backup_age_seconds",
            "The age of the newest state that this member knows to be restorable from the backup.")
        .bind(ageSeconds);
    registry
        .gauge("etcdj_backup_uploader", "Whether this member uploads to the backup. 1 if it does.")
        .bind(() -> isUploader.getAsBoolean() ? 1 : 0);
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
