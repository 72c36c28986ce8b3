package dev.etcdj.server.backup.upload;

import dev.etcdj.server.backup.archive.BackupPoint;
import org.jspecify.annotations.Nullable;

/// What a member knows of its backup.
///
/// @param reason why the state is not [State#HEALTHY]; otherwise empty
/// @param remedy the step that ends the state; empty if it is healthy
/// @param ageSeconds since the backup last held the cluster's state in a restorable form, or since
///     the member started if it knows no such time
/// @param isUploader whether this member wrote the newest log object
/// @param restorable the newest state of this cluster that can be restored; null if none is known
/// @param snapshot the newest snapshot; null if none is known
public record BackupHealth(
    State state,
    String reason,
    String remedy,
    double ageSeconds,
    boolean isUploader,
    @Nullable BackupPoint restorable,
    @Nullable BackupPoint snapshot) {
  /// Whether a restore would give the cluster's state, and if not, why.
  public enum State {
    HEALTHY,
    /// The backup can be restored, but lacks recent writes.
    BEHIND,
    /// New writes cannot be restored until a snapshot is complete.
    UNRESTORABLE,
    /// Requests to the object store fail, or the key file does not fit.
    FAILING,
    /// This member does not upload yet.
    WAITING,
    /// The backup is another cluster's.
    REFUSED
  }
}
