package dev.etcdj.mvcc.watch;

import dev.etcdj.proto.check.OwnedBy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Reads history for streams that asked for it, one bounded chunk per step, which all streams that
/// need it share. A stream asks for one place at a time and only while its client reads, so a
/// client that does not read causes no work. While no stream waits, the next chunks of a stream
/// that is sending are read ahead.
@OwnedBy("watch-sync")
final class HistoryLoader {
  /// Previous values looked up per step. Requests beyond that wait for the next step.
  private static final int LOOKUPS_PER_STEP = 2000;

  /// A stream and watch-sync take turns, and on a busy machine each turn first waits for a CPU. So
  /// the size of a chunk limits how fast a watcher of large values catches up.
  private static final int MAX_CHUNK_BYTES = 4 << 20;

  /// With only one, watch-sync would stand still twice for each chunk: until the stream gets a CPU,
  /// and until it gets one again itself.
  static final int CHUNKS_AHEAD = 3;

  private final SyncedGroup group;
  private final HistorySource history;
  private final HistoryRequests requests;
  private final HistoryCache cache;
  private final int chunkRevisions;
  private final LongSupplier cacheBytes;
  private final LongSupplier nanoClock;

  /// Thread watch-sync.
  private final OwnerThread owner = new OwnerThread();

  /// Oldest first.
  private final Deque<HistoryRequest> waiting = new ArrayDeque<>();

  /// The groups of streams that have had their turn in this round.
  private final Set<Object> hadTurn = new HashSet<>();

  /// What to read ahead next.
  private @Nullable HistoryRequest ahead;

  private int chunksAheadLeft;

  HistoryLoader(
      SyncedGroup group,
      HistorySource history,
      HistoryRequests requests,
      HistoryCache cache,
      WatchHub.Options options,
      LongSupplier nanoClock) {
    this.group = group;
    this.history = history;
    this.requests = requests;
    this.cache = cache;
    this.chunkRevisions = Math.max(1, options.catchUpRevisions());
    this.cacheBytes = options.cacheBytes();
    this.nanoClock = nanoClock;
  }

  /// Grants the request whose turn it is, and with it all others that the same chunk serves.
  ///
  /// @return false if there was nothing to do, or no room to do it
  boolean doWork() {
    assert owner.isCurrent() : owner;
    requests.drainTo(waiting);
    HistoryRequest oldest = oldest();
    if (oldest == null) {
      return readAhead();
    }
    if (oldest.large() != null) {
      waiting.remove();
      if (oldest.large().read(history)) {
        oldest.inbox().grant(new HistoryGrant(null));
      } else {
        waiting.add(oldest);
      }
      return true;
    }
    long from = oldest.from();
    // In the order in which the stream will look: it looks at the recent events first, and must
    // find the previous values there.
    if (group.recent.get(from) != null) {
      grantRecent(oldest);
      return true;
    }
    // Previous values make a chunk grow without bound, so that even this one may have to go.
    if (oldest.forPrevious() != null
        && cache.isOverfull()
        && !cache.makeRoom(nanoClock.getAsLong())) {
      return false;
    }
    HistoryChunk chunk = cache.find(from);
    if (chunk == null) {
      if (!cache.makeRoom(nanoClock.getAsLong())) {
        return false;
      }
      chunk = load(from);
    }
    if (chunk == null) {
      // Compacted: the stream finds out by itself.
      grantRecent(oldest);
    } else {
      grant(chunk);
    }
    return true;
  }

  /// Nanoseconds until [#doWork] can do something.
  long nanosUntilDue() {
    assert owner.isCurrent() : owner;
    if (waiting.isEmpty() && requests.isEmpty() && ahead == null) {
      return Long.MAX_VALUE;
    }
    return cache.isShortOfRoom() ? HistoryCache.CLAIM_NANOS / 10 : 0;
  }

  /// Goes one chunk further ahead of the stream that asked last.
  private boolean readAhead() {
    HistoryRequest latest = requests.takeReadAhead();
    if (latest != null) {
      ahead = latest;
      chunksAheadLeft = CHUNKS_AHEAD;
    }
    HistoryRequest request = ahead;
    if (request == null) {
      return false;
    }
    HistoryChunk chunk = findOrLoad(request);
    ahead =
        chunk == null || --chunksAheadLeft == 0
            ? null
            : new HistoryRequest(request.inbox(), chunk.through + 1, request.forPrevious(), null);
    return true;
  }

  /// @return null if the place is among the recent events or compacted, or if there is no room
  private @Nullable HistoryChunk findOrLoad(HistoryRequest request) {
    long from = request.from();
    if (from > group.last() || group.recent.get(from) != null) {
      return null;
    }
    HistoryChunk chunk = cache.find(from);
    if (chunk == null && cache.makeRoom(nanoClock.getAsLong())) {
      chunk = load(from);
      if (chunk != null && request.forPrevious() != null) {
        resolve(request.forPrevious(), from, chunk);
      }
    }
    return chunk;
  }

  /// Moves the oldest request of a group that has not had its turn to the head of `waiting`.
  private @Nullable HistoryRequest oldest() {
    waiting.removeIf(request -> request.inbox().isClosed());
    for (var requests = waiting.iterator(); requests.hasNext(); ) {
      HistoryRequest request = requests.next();
      if (hadTurn.add(request.inbox().historyGroup)) {
        requests.remove();
        waiting.addFirst(request);
        return request;
      }
    }
    hadTurn.clear();
    return waiting.isEmpty() ? null : oldest();
  }

  private @Nullable HistoryChunk load(long from) {
    long to = Math.min(from + chunkRevisions - 1, group.last());
    HistoryChunk chunk =
        history.load(
            from, Math.min(to, cache.nextCovered(from) - 1), chunkBytes(), group.largeBytes);
    if (chunk != null) {
      cache.add(chunk, nanoClock.getAsLong());
    }
    return chunk;
  }

  private long chunkBytes() {
    return Math.clamp(cacheBytes.getAsLong() / 16, 1 << 16, MAX_CHUNK_BYTES);
  }

  /// Answers the oldest request without a chunk.
  private void grantRecent(HistoryRequest oldest) {
    waiting.remove();
    if (oldest.forPrevious() != null) {
      resolveRecent(oldest.forPrevious(), oldest.from());
    }
    oldest.inbox().grant(new HistoryGrant(null));
  }

  /// Answers the requests whose place is in `chunk`.
  private void grant(HistoryChunk chunk) {
    // Some may have come while the chunk was read.
    requests.drainTo(waiting);
    List<HistoryRequest> served = new ArrayList<>();
    int lookups = 0;
    for (int left = waiting.size(); left > 0; left--) {
      HistoryRequest request = waiting.remove();
      if (request.inbox().isClosed()) {
        continue;
      }
      EventFilter forPrevious = request.forPrevious();
      boolean serves = request.large() == null && chunk.covers(request.from());
      if (!serves
          || (forPrevious != null
              && (lookups >= LOOKUPS_PER_STEP || (lookups > 0 && cache.isOverfull())))) {
        waiting.add(request);
        continue;
      }
      if (forPrevious != null) {
        lookups += resolve(forPrevious, request.from(), chunk);
      }
      served.add(request);
    }
    long now = nanoClock.getAsLong();
    for (HistoryRequest request : served) {
      cache.claim(chunk, now);
      request.inbox().grant(new HistoryGrant(chunk));
    }
  }

  /// Looks up the previous values of what a watcher will see next in `chunk`, for whole revisions
  /// and up to the size of a chunk: a chunk of deletions is small, but their previous values are
  /// not.
  ///
  /// @return events looked at
  private int resolve(EventFilter filter, long from, HistoryChunk chunk) {
    long chunkBytes = chunkBytes();
    int looked = 0;
    long bytes = 0;
    for (RevisionEvents at : chunk.candidates(filter.range(), from)) {
      if (bytes >= chunkBytes) {
        break;
      }
      WatchEvent[] events = at.candidates(filter);
      bytes += resolve(filter, events);
      looked += events.length;
    }
    cache.charge(chunk, bytes);
    return looked;
  }

  /// Stops where the stream will find that the revision is large for this watcher.
  ///
  /// @return bytes that the events grew by
  private long resolve(EventFilter filter, WatchEvent[] events) {
    long grownBytes = 0;
    long responseBytes = 0;
    for (int i = 0; i < events.length && responseBytes <= group.largeBytes; i++) {
      if (filter.wants(events[i])) {
        grownBytes += events[i].resolvePrevious(history);
        EncodedEvent wire = events[i].knownWithPrevious();
        responseBytes += wire == null ? 0 : wire.size();
      }
    }
    return grownBytes;
  }

  /// A stream looks previous values of recent events up by itself, except while the store is being
  /// replaced. This lookup waits for the new store.
  private void resolveRecent(EventFilter filter, long from) {
    RevisionEvents at = group.recent.get(from);
    if (at != null) {
      group.recent.charge(resolve(filter, at.candidates(filter)));
    }
  }
}
