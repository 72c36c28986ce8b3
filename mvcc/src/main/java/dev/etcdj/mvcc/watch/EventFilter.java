package dev.etcdj.mvcc.watch;

/// Which events a watcher asks for. Immutable.
///
/// @param noPut leave puts out (WATCH-55)
/// @param noDelete leave deletes out (WATCH-55)
record EventFilter(WatchRange range, boolean noPut, boolean noDelete) {
  /// Whether the watcher gets `event`.
  boolean wants(WatchEvent event) {
    return wantsKind(event.isDelete()) && range.contains(event);
  }

  boolean wantsKind(boolean delete) {
    return !(delete ? noDelete : noPut);
  }
}
