package dev.etcdj.mvcc.watch;

import dev.etcdj.proto.check.OwnedBy;
import org.jspecify.annotations.Nullable;

/// The unsynced watchers of a stream. Sends them what they missed, one watcher after the other, a
/// slice each: from chunks of history that watch-sync reads, then from the recent events. After
/// that they are synced. Waits for one chunk at a time.
@OwnedBy("event-loop")
final class UnsyncedSender {
  /// What a slice counts for [ClientStream#countWork], beside its events.
  private static final int SLICE_WORK = 4;

  /// Recent revisions looked through per slice.
  private static final int RECENT_SLICE = 1024;

  private final ClientStream stream;
  private final WatchHub hub;
  private final SyncedGroup group;
  private final StreamInbox inbox;
  private final MarkedStream marked;
  private final EventSelector selector;
  private final UnsyncedQueue unsynced = new UnsyncedQueue();

  /// History was asked for, and its grant was not taken from the inbox yet.
  private boolean asked;

  private long readAheadFrom;

  /// The response in the making. Its watcher is not in `unsynced` meanwhile.
  private @Nullable LargeResponse large;

  /// See [#isExclusive].
  private volatile boolean exclusive;

  UnsyncedSender(ClientStream stream, WatchHub hub, StreamInbox inbox, MarkedStream marked) {
    this.stream = stream;
    this.hub = hub;
    this.group = hub.group;
    this.inbox = inbox;
    this.marked = marked;
    this.selector = new EventSelector(stream, hub);
  }

  void add(StoreWatcher watcher) {
    unsynced.add(watcher);
  }

  void remove(StoreWatcher watcher) {
    unsynced.remove(watcher);
    if (large != null && large.watcher.equals(watcher)) {
      large.abandon();
      endLarge();
    }
  }

  void dropCancelled() {
    unsynced.dropCancelled();
  }

  /// Whether a watcher that has been synced waits here. Any thread.
  boolean hasFollowing() {
    return unsynced.hasFollowing();
  }

  boolean hasWork() {
    return large != null || !unsynced.isEmpty();
  }

  /// Whether the stream may send nothing but a [LargeResponse]. Another message would use up the
  /// memory that is reserved for it, and clients join fragments without regard to their watcher.
  boolean isExclusive() {
    return exclusive;
  }

  /// The next response, or the end of a watcher whose history is compacted.
  @Nullable WatchMessage next() {
    if (!asked) {
      return slices();
    }
    HistoryGrant grant = inbox.takeGrant();
    if (grant == null) {
      return null;
    }
    asked = false;
    WatchMessage message = slices();
    release(grant);
    return message;
  }

  private @Nullable WatchMessage slices() {
    while (hasWork() && !asked && !stream.isPaused()) {
      WatchMessage message = large == null ? slice(unsynced.take()) : advance(large);
      if (message != null) {
        return message;
      }
    }
    return null;
  }

  private @Nullable WatchMessage slice(StoreWatcher watcher) {
    stream.countWork(SLICE_WORK);
    if (watcher.cancelled || tryMarkSynced(watcher)) {
      return null;
    }
    if (watcher.next < oldestFor(watcher)) {
      return endCompacted(watcher);
    }
    long compacted = hub.history.compactedRevision();
    EventBatch batch = new EventBatch(watcher, hub.options.catchUpRevisions(), compacted, selector);
    long from = watcher.next;
    boolean found = true;
    if (group.recent.get(watcher.next) != null) {
      unsynced.fillRound(from, group.last());
      gatherRecent(watcher, batch, group.last());
    } else {
      HistoryChunk chunk = hub.cache.find(watcher.next);
      found = chunk != null;
      if (chunk != null) {
        unsynced.fillRound(chunk.from, chunk.through);
        readAheadOnce(watcher, chunk);
        gather(watcher, batch, chunk, false);
      }
    }
    if (!stream.reserve(batch.wires())) {
      watcher.next = from;
      unsynced.addFirst(watcher);
      return null;
    }
    RevisionEvents tooLarge = batch.large();
    if (tooLarge != null && batch.isEmpty()) {
      large = new LargeResponse(watcher, tooLarge, hub.options);
      // It reads history, like a watcher that has asked for an old revision. Writes that came
      // meanwhile would not make that faster by waiting.
      watcher.following = false;
    } else if (!found || (batch.lacksPrevious() && batch.isEmpty())) {
      unsynced.addFirst(watcher);
      ask(watcher);
    } else if (!tryMarkSynced(watcher)) {
      add(watcher);
    }
    // Clients take the header for "I have all events up to here", so it names the revision that
    // this response completes. For the last part of a catch-up that is the store's revision.
    return batch.isEmpty() ? null : stream.events(watcher, watcher.next - 1, batch.wires());
  }

  private @Nullable WatchMessage advance(LargeResponse response) {
    // Compaction is announced before it removes anything, so what was read before is complete.
    if (response.revision < oldestFor(response.watcher)) {
      endLarge();
      return endCompacted(response.watcher);
    }
    if (response.state() == LargeResponse.State.READY) {
      return send(response);
    }
    if (response.state() == LargeResponse.State.MEASURING) {
      ask(response.watcher);
    } else if (!exclusive) {
      // The next turn begins when the client has room, so the response will not wait in the heap.
      exclusive = true;
      stream.endTurn();
    } else if (stream.reserve(response.messageBytes())) {
      ask(response.watcher);
    }
    return null;
  }

  private @Nullable WatchMessage send(LargeResponse response) {
    StoreWatcher watcher = response.watcher;
    WatchMessage.PackedEvents message = response.take();
    stream.endTurn();
    if (!message.fragment()) {
      endLarge();
      watcher.next = response.revision + 1;
      if (!tryMarkSynced(watcher)) {
        add(watcher);
      }
    }
    if (message.eventCount() == 0) {
      return null;
    }
    watcher.sentSinceTick = true;
    return message;
  }

  /// Only a watcher that has been synced may read what [HistoryHolds] keeps.
  private long oldestFor(StoreWatcher watcher) {
    return watcher.wasSynced ? hub.history.completeFrom() : hub.history.compactedRevision();
  }

  private WatchMessage endCompacted(StoreWatcher watcher) {
    watcher.compacted = true;
    return new WatchMessage.Compacted(watcher.id, hub.history.compactedRevision());
  }

  private void endLarge() {
    large = null;
    exclusive = false;
  }

  private boolean tryMarkSynced(StoreWatcher watcher) {
    if (watcher.next > watcher.lastMark) {
      watcher.skipTo(watcher.markedThrough + 1);
    }
    watcher.entry = group.markSynced(watcher, watcher.next, marked);
    return watcher.entry != null;
  }

  private void gatherRecent(StoreWatcher watcher, EventBatch batch, long last) {
    long end = Math.min(last, watcher.next + RECENT_SLICE - 1);
    boolean taken = true;
    while (taken && watcher.next <= end) {
      HistoryChunk segment = group.recent.segmentAt(watcher.next);
      if (segment != null && segment.through <= last) {
        taken = gather(watcher, batch, segment, true);
      } else {
        RevisionEvents at = group.recent.get(watcher.next);
        taken = at != null && batch.take(at, true);
        watcher.next += taken ? 1 : 0;
      }
    }
  }

  /// @return whether the batch took all of the chunk
  private static boolean gather(
      StoreWatcher watcher, EventBatch batch, HistoryChunk chunk, boolean recent) {
    for (RevisionEvents at : chunk.candidates(watcher.filter.range(), watcher.next)) {
      if (!batch.take(at, recent)) {
        watcher.next = at.revision;
        return false;
      }
    }
    watcher.next = chunk.through + 1;
    return true;
  }

  private void ask(StoreWatcher watcher) {
    asked = true;
    hub.requests.ask(request(watcher, watcher.next));
  }

  /// Lets watch-sync read the next chunk while this one is sent, unless that would evict this one.
  private void readAheadOnce(StoreWatcher watcher, HistoryChunk chunk) {
    long from = chunk.through + 1;
    if (readAheadFrom != from && chunk.bytes <= hub.options.cacheBytes().getAsLong() / 2) {
      readAheadFrom = from;
      hub.requests.readAhead(request(watcher, from));
    }
  }

  private HistoryRequest request(StoreWatcher watcher, long from) {
    return new HistoryRequest(inbox, from, watcher.prevKv ? watcher.filter : null, large);
  }

  private void release(HistoryGrant grant) {
    HistoryChunk chunk = grant.claimed();
    if (chunk != null && hub.cache.release(chunk)) {
      hub.wakeSync.run();
    }
  }

  /// Gives up what was granted. A grant that comes later expires, see [HistoryCache#CLAIM_NANOS].
  void close() {
    HistoryGrant grant = inbox.takeGrant();
    if (grant != null) {
      release(grant);
    }
  }
}
