package dev.etcdj.mvcc.watch;

import dev.etcdj.proto.check.OwnedBy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// The unsynced watchers of a stream. Sends them what they missed, one watcher after the other, a
/// slice each: from chunks of history that watch-sync reads, then from the recent events. After
/// that they are synced. Waits for one chunk at a time.
@OwnedBy("event-loop")
final class UnsyncedSender {
  /// Slices without a message after which the event loop gets its turn.
  private static final int MAX_SLICES = 16;

  /// Recent revisions looked through per slice.
  private static final int RECENT_SLICE = 1024;

  /// The largest fragment of a [LargeRevision].
  private static final int MAX_PART_BYTES = 1 << 20;

  private final ClientStream stream;
  private final WatchHub hub;
  private final SyncedGroup group;
  private final StreamInbox inbox;
  private final MarkedStream marked;
  private final Deque<StoreWatcher> unsynced = new ArrayDeque<>();

  /// History was asked for, and its grant was not taken from the inbox yet.
  private boolean asked;

  private boolean yielded;
  private long readAheadFrom;

  /// What the first of `unsynced` is being sent in parts, and whether one of them is on its way.
  private @Nullable LargeRevision large;

  private boolean sentPart;

  /// How many of `unsynced` are following watchers. Other threads read it.
  private final AtomicInteger following = new AtomicInteger();

  UnsyncedSender(ClientStream stream, WatchHub hub, StreamInbox inbox, MarkedStream marked) {
    this.stream = stream;
    this.hub = hub;
    this.group = hub.group;
    this.inbox = inbox;
    this.marked = marked;
  }

  void add(StoreWatcher watcher) {
    unsynced.add(watcher);
    following.addAndGet(watcher.following ? 1 : 0);
  }

  /// Whether a watcher that has been synced waits here. Any thread.
  boolean hasFollowing() {
    return following.get() > 0;
  }

  boolean hasWork() {
    return !unsynced.isEmpty();
  }

  /// Whether a fragment was sent and the next one is due. Clients join the fragments of a stream
  /// without regard to their watcher, so nothing else may be sent in between.
  boolean isBetweenParts() {
    return sentPart && !unsynced.element().cancelled;
  }

  /// Whether there is work that [#next] would not do in one turn.
  boolean yielded() {
    return yielded;
  }

  /// The next response, or the end of a watcher whose history is compacted.
  @Nullable WatchMessage next() {
    yielded = false;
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
    for (int i = 0; i < MAX_SLICES && !asked && !stream.waitsForMemory(); i++) {
      StoreWatcher watcher = unsynced.poll();
      if (watcher == null) {
        return null;
      }
      following.addAndGet(watcher.following ? -1 : 0);
      if (watcher.cancelled) {
        endLarge();
        continue;
      }
      WatchMessage message = large == null ? slice(watcher) : nextPart(watcher, large);
      if (message != null) {
        return message;
      }
    }
    yielded = !asked && !stream.waitsForMemory() && !unsynced.isEmpty();
    return null;
  }

  private @Nullable WatchMessage slice(StoreWatcher watcher) {
    if (tryMarkSynced(watcher)) {
      return null;
    }
    long compacted = hub.history.compactedRevision();
    if (watcher.next < compacted) {
      watcher.compacted = true;
      return new WatchMessage.Compacted(watcher.id, compacted);
    }
    EventBatch batch =
        new EventBatch(watcher, hub.options.catchUpRevisions(), compacted, group.largeBytes);
    long from = watcher.next;
    boolean found = true;
    if (group.recent.get(watcher.next) != null) {
      gatherRecent(watcher, batch, group.last());
    } else {
      HistoryChunk chunk = hub.cache.find(watcher.next);
      found = chunk != null;
      if (chunk != null) {
        readAheadOnce(watcher, chunk.through + 1);
        gather(watcher, batch, chunk);
      }
    }
    if (!stream.reserve(batch.wires())) {
      watcher.next = from;
      addFirst(watcher);
      return null;
    }
    if (batch.foundLarge() && batch.isEmpty()) {
      long partBytes = Math.min(MAX_PART_BYTES, hub.options.maxResponseBytes() / 2);
      large = new LargeRevision(watcher.next, watcher, partBytes);
      // It reads history, like a watcher that has asked for an old revision. Writes that came
      // meanwhile would not make that faster by waiting.
      watcher.following = false;
      addFirst(watcher);
    } else if (!found || (batch.lacksPrevious() && batch.isEmpty())) {
      ask(watcher);
    } else if (!tryMarkSynced(watcher)) {
      add(watcher);
    }
    // The revision is read last: history may just have been read to the end.
    return batch.isEmpty() ? null : stream.events(watcher, group.last(), batch.wires());
  }

  private @Nullable WatchMessage nextPart(StoreWatcher watcher, LargeRevision reading) {
    // Compaction is announced before it removes anything, so a part that was read before is whole.
    long compacted = hub.history.compactedRevision();
    if (reading.revision < compacted) {
      endLarge();
      watcher.compacted = true;
      return new WatchMessage.Compacted(watcher.id, compacted);
    }
    if (!reading.hasPart()) {
      if (stream.reserve(reading.maxPartBytes)) {
        ask(watcher);
      } else {
        addFirst(watcher);
      }
      return null;
    }
    List<EncodedEvent> part = reading.takePart();
    boolean more = !reading.isComplete();
    boolean silent = part.isEmpty() && !sentPart;
    if (more) {
      sentPart = true;
      addFirst(watcher);
    } else {
      endLarge();
      watcher.next = reading.revision + 1;
      if (!tryMarkSynced(watcher)) {
        add(watcher);
      }
    }
    watcher.sentSinceTick |= !silent;
    return silent ? null : new WatchMessage.Events(watcher.id, reading.revision, part, more);
  }

  private void endLarge() {
    large = null;
    sentPart = false;
  }

  private boolean tryMarkSynced(StoreWatcher watcher) {
    watcher.entry = group.markSynced(watcher, watcher.next, marked);
    return watcher.entry != null;
  }

  private void gatherRecent(StoreWatcher watcher, EventBatch batch, long last) {
    long end = Math.min(last, watcher.next + RECENT_SLICE - 1);
    while (watcher.next <= end) {
      RevisionEvents at = group.recent.get(watcher.next);
      if (at == null || !batch.take(at, this::recentWithPrevious)) {
        return;
      }
      watcher.next++;
    }
  }

  /// Looks the previous value up here, as for a synced watcher. If watch-sync did it, newer events
  /// would arrive meanwhile, and a watcher of a busy range would never become synced again.
  ///
  /// @return null while the store is being replaced
  private @Nullable EncodedEvent recentWithPrevious(WatchEvent event) {
    EncodedEvent known = event.knownWithPrevious();
    if (known != null || !hub.history.tryHold()) {
      return known;
    }
    try {
      return group.recent.wireWithPrevious(event, hub.history);
    } finally {
      hub.history.release();
    }
  }

  private static void gather(StoreWatcher watcher, EventBatch batch, HistoryChunk chunk) {
    for (int i = chunk.indexOf(watcher.next); i < chunk.revisions.length; i++) {
      RevisionEvents at = chunk.revisions[i];
      if (!batch.take(at, WatchEvent::knownWithPrevious)) {
        watcher.next = at.revision;
        return;
      }
    }
    watcher.next = chunk.through + 1;
  }

  /// Waits for history; the watcher goes first when it comes.
  private void ask(StoreWatcher watcher) {
    addFirst(watcher);
    asked = true;
    hub.requests.ask(request(watcher, watcher.next));
  }

  private void addFirst(StoreWatcher watcher) {
    unsynced.addFirst(watcher);
    following.addAndGet(watcher.following ? 1 : 0);
  }

  /// Lets watch-sync read the next chunk while this one is sent.
  private void readAheadOnce(StoreWatcher watcher, long from) {
    if (readAheadFrom != from) {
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
