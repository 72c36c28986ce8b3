package dev.etcdj.mvcc.watch;

import dev.etcdj.proto.check.OwnedBy;
import java.util.ArrayDeque;
import java.util.Queue;

/// The progress requests of one stream (WATCH-74). A request is a barrier: its response follows all
/// events up to the revision that the store had when the request arrived. No request gets a second
/// response, which a client would take for the response to its next request.
@OwnedBy("event-loop")
final class RequestedProgress {
  private final WatchHub hub;
  private final StreamInbox inbox;
  private final Iterable<StoreWatcher> watchers;

  /// The revisions of the requests that wait for their response, oldest first.
  private final Queue<Long> revisions = new ArrayDeque<>();

  /// See [WatchStream#deferProgressRequests].
  private boolean defers;

  /// Whether a response is due once all watchers are synced.
  private boolean deferred;

  RequestedProgress(WatchHub hub, StreamInbox inbox, Iterable<StoreWatcher> watchers) {
    this.hub = hub;
    this.inbox = inbox;
    this.watchers = watchers;
  }

  void deferRequests() {
    defers = true;
  }

  void request() {
    long revision = hub.history.revision();
    boolean any = false;
    boolean synced = true;
    deferred = false;
    for (StoreWatcher watcher : watchers) {
      if (watcher.compacted || revision < watcher.startRevision) {
        return;
      }
      any = true;
      // For an entry that the group has ended, fellBehind() follows before the response.
      synced &= watcher.entry != null;
    }
    if (!synced) {
      deferred = defers;
    } else if (any) {
      revisions.add(revision);
      hub.group.signalAt(revision, inbox);
    }
  }

  /// A watcher became unsynced, so a response would not be true for it.
  void fellBehind() {
    deferred |= defers && !revisions.isEmpty();
    revisions.clear();
  }

  /// No watcher is unsynced.
  void caughtUp() {
    if (deferred) {
      request();
    }
  }

  int size() {
    return revisions.size();
  }

  /// Up to which revision synced watchers may be sent events: not past the oldest request, so that
  /// its response is neither late nor untrue.
  long limit(long last) {
    Long oldest = revisions.peek();
    return oldest == null ? last : Math.min(oldest, last);
  }

  /// Whether a response is due once the events up to `limit` are sent.
  boolean isDue(long limit) {
    return !revisions.isEmpty() && revisions.element() <= limit;
  }

  WatchMessage.Progress respond() {
    return new WatchMessage.Progress(-1, revisions.remove());
  }
}
