package dev.etcdj.testkit.disk;

/// A file or a directory of a [FaultyDisk]: what a reader sees of it now, and what a crash
/// leaves of it. Guarded by the store's lock.
sealed interface MemoryNode permits MemoryDirectory, MemoryFile {

  /// Loses what was not synced, except for what `survival` keeps.
  void crash(FaultyDisk.Survival survival);
}
