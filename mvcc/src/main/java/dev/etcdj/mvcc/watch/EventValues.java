package dev.etcdj.mvcc.watch;

import dev.etcdj.mvcc.CachedValues;
import org.jspecify.annotations.Nullable;

/// Finds stored values among the events that are in memory. The `prev_kv` of an event is often the
/// value of one that was sent shortly before, and sharing it saves a decompression and a copy.
/// Thread-safe.
record EventValues(RecentEvents recent, HistoryCache history) implements CachedValues {
  @Override
  public byte @Nullable [] find(byte[] key, long main, int sub) {
    RevisionEvents at = revision(main);
    // A compaction can remove some changes of its own revision, which shifts the later ones.
    return at != null && sub < at.events.length && at.events[sub].compareKey(key) == 0
        ? at.events[sub].keyValue()
        : null;
  }

  private @Nullable RevisionEvents revision(long main) {
    RevisionEvents at = recent.get(main);
    HistoryChunk chunk = at == null ? history.find(main) : null;
    if (chunk == null) {
      return at;
    }
    int index = chunk.indexOf(main);
    return index < chunk.revisions.length && chunk.revisions[index].revision == main
        ? chunk.revisions[index]
        : null;
  }
}
