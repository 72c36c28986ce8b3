package dev.etcdj.mvcc.watch;

import dev.etcdj.proto.check.OwnedBy;
import java.util.ArrayDeque;
import java.util.Deque;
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

  /// How many of `unsynced` are following watchers.
  private int following;

  UnsyncedSender(ClientStream stream, WatchHub hub, StreamInbox inbox, MarkedStream marked) {
    this.stream = stream;
    this.hub = hub;
    this.group = hub.group;
    this.inbox = inbox;
    this.marked = marked;
  }

  void add(StoreWatcher watcher) {
    unsynced.add(watcher);
    following += watcher.following ? 1 : 0;
  }

  /// Whether a watcher that has been synced waits here.
  boolean hasFollowing() {
    return following > 0;
  }

  boolean hasWork() {
    return !unsynced.isEmpty();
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
    for (int i = 0; i < MAX_SLICES && !asked; i++) {
      StoreWatcher watcher = unsynced.poll();
      if (watcher == null) {
        return null;
      }
      following -= watcher.following ? 1 : 0;
      WatchMessage message = watcher.cancelled ? null : slice(watcher);
      if (message != null) {
        return message;
      }
    }
    yielded = !asked && !unsynced.isEmpty();
    return null;
  }

  private @Nullable WatchMessage slice(StoreWatcher watcher) {
    if (tryMarkSynced(watcher)) {
      return null;
    }
    long compacted = hub.history.compactedRevision();
    if (watcher.next < compacted) {
      return new WatchMessage.Compacted(watcher.id, compacted);
    }
    EventBatch batch = new EventBatch(watcher, hub.options.catchUpRevisions(), compacted);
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
    if (!found || (batch.lacksPrevious() && batch.isEmpty())) {
      ask(watcher);
    } else if (!tryMarkSynced(watcher)) {
      add(watcher);
    }
    // The revision is read last: history may just have been read to the end.
    return batch.isEmpty() ? null : stream.events(watcher, group.last(), batch.wires());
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
    unsynced.addFirst(watcher);
    following += watcher.following ? 1 : 0;
    asked = true;
    hub.requests.ask(request(watcher, watcher.next));
  }

  /// Lets watch-sync read the next chunk while this one is sent.
  private void readAheadOnce(StoreWatcher watcher, long from) {
    if (readAheadFrom != from) {
      readAheadFrom = from;
      hub.requests.readAhead(request(watcher, from));
    }
  }

  private HistoryRequest request(StoreWatcher watcher, long from) {
    return new HistoryRequest(inbox, from, watcher.prevKv ? watcher.filter : null);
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
