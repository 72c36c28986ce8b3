package dev.etcdj.server.admission;

/// Work that goes on after its caller has left, so that the limit on open calls does not bound it.
public enum MaintenanceTask {
  /// Holds a read transaction while it walks the whole store.
  HASH(1),
  /// Walks the whole history.
  HASH_KV(4),
  /// Needs the size of the store on the disk.
  DEFRAGMENT(1),
  /// Needs up to the size of the store on the disk if its client is slow.
  BACKUP(4),
  /// Polls from a timer until the leader has changed.
  MOVE_LEADER(64);

  final int maxConcurrent;

  MaintenanceTask(int maxConcurrent) {
    this.maxConcurrent = maxConcurrent;
  }
}
