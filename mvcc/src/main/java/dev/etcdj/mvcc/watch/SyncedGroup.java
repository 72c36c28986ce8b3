package dev.etcdj.mvcc.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.etcdj.mvcc.StoreEvent;
import dev.etcdj.proto.check.Check;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// The synced watchers of all streams. Takes each committed revision into the recent events and
/// marks the watchers it concerns. Thread-safe.
///
/// One short lock (this object's monitor) orders commits against watchers that join and leave. A
/// watcher joins when it has everything up to `last`, and every revision above `last` will mark
/// it: so no revision is missed and none comes twice.
///
/// Invariant: `last` reaches a revision only when every synced watcher that it concerns is marked.
/// So a stream that reads `last` first and then finds a watcher without marks knows that the
/// watcher has everything up to there, which makes progress messages true (WATCH-70).
final class SyncedGroup {
  /// Marked revisions a watcher may be behind before it leaves the group. Then it is a position
  /// that costs nothing until its stream asks again.
  private static final int MAX_PENDING = 128;

  /// Revisions that still enter the ring after the last watcher has gone. A watcher that comes back
  /// then gets them in one response, as on etcd. One that comes later reads history.
  static final int MAX_UNWATCHED = 4096;

  /// Entries taken out under the lock at one go when a stream closes, so that no commit waits long.
  private static final int CLOSE_SLICE = 128;

  /// Written under the lock, read by all.
  final RecentEvents recent;

  @GuardedBy("this")
  private final WatcherIndex index = new WatcherIndex();

  /// Written under the lock; read by every stream and by watch-sync.
  private volatile long last;

  /// Watchers of all streams, synced or not.
  @GuardedBy("this")
  private int open;

  /// Revisions in a row that nobody watched.
  @GuardedBy("this")
  private long unwatched;

  /// Streams that wait for the commit in progress. See [#signalAt].
  private final Set<StreamInbox> awaitingCommit = ConcurrentHashMap.newKeySet();

  /// Scratch of [#committed].
  @GuardedBy("this")
  private final List<WatcherSet> concerned = new ArrayList<>();

  /// Scratch of [#committed].
  @GuardedBy("this")
  private final List<MarkedStream> touched = new ArrayList<>();

  /// See [WatchHub.Options#largeRevisionBytes].
  final long largeBytes;

  SyncedGroup(RecentEvents recent, long largeBytes) {
    this.largeBytes = largeBytes;
    this.recent = recent;
  }

  /// How a new watcher joined.
  ///
  /// @param revision the current one
  /// @param next first revision the watcher needs
  /// @param entry null if it needs history first
  record Joined(long revision, long next, @Nullable SyncedEntry entry) {}

  /// Latest revision whose events may be sent.
  long last() {
    return last;
  }

  /// Takes in what a commit changed. Runs on the apply loop.
  void committed(long revision, List<StoreEvent> events) {
    for (MarkedStream stream : mark(revision, events)) {
      stream.inbox.signal();
    }
    if (!awaitingCommit.isEmpty()) {
      for (StreamInbox inbox : awaitingCommit) {
        awaitingCommit.remove(inbox);
        inbox.signal();
      }
    }
  }

  /// Wakes a stream when `last` has reached `revision`, which readers of the store see already.
  void signalAt(long revision, StreamInbox inbox) {
    if (last < revision) {
      awaitingCommit.add(inbox);
    }
    // The commit may have ended before it could see the inbox.
    if (last >= revision) {
      inbox.signal();
    }
  }

  /// @return the streams to wake, outside the lock
  private synchronized List<MarkedStream> mark(long revision, List<StoreEvent> events) {
    Check.that(revision > last, "watchers are given revision %d after %d", revision, last);
    unwatched = open > 0 ? 0 : unwatched + 1;
    if (unwatched > MAX_UNWATCHED) {
      recent.clear();
      last = revision;
      return List.of();
    }
    RevisionEvents made = RevisionEvents.of(revision, events, largeBytes);
    recent.add(made);
    if (index.size() > 0) {
      for (int i = 0; i < events.size(); i++) {
        WatchEvent event = made.isLarge() ? new WatchEvent(events.get(i)) : made.events[i];
        index.collect(event, concerned);
        for (WatcherSet set : concerned) {
          if (set.takeFirst(event)) {
            mark(set, event);
          }
        }
        concerned.clear();
      }
    }
    if (touched.isEmpty()) {
      last = revision;
      return List.of();
    }
    last = revision;
    List<MarkedStream> toWake = List.copyOf(touched);
    touched.clear();
    return toWake;
  }

  @GuardedBy("this")
  private void mark(WatcherSet set, WatchEvent event) {
    long revision = event.revision();
    for (int i = 0; i < set.size(); ) {
      SyncedEntry entry = set.get(i);
      if (entry.wantsKind(event) && entry.startRevision <= revision && entry.last() != revision) {
        mark(entry, revision);
      }
      // When an entry is taken out, another one takes its place.
      i += entry.slot == i ? 1 : 0;
    }
  }

  @GuardedBy("this")
  private void mark(SyncedEntry entry, long revision) {
    entry.marked++;
    if (entry.mark(revision)) {
      entry.stream.inbox.push(entry);
    } else if (entry.marked - entry.sent() > MAX_PENDING) {
      end(entry, revision);
    }
    if (entry.stream.touch(revision)) {
      touched.add(entry.stream);
    }
  }

  /// Takes an entry out on the group's own account and tells its stream. Everything up to `through`
  /// is marked.
  @GuardedBy("this")
  private void end(SyncedEntry entry, long through) {
    index.remove(entry);
    if (entry.end(through)) {
      entry.stream.inbox.push(entry);
    }
  }

  /// A store with everything up to `revision` took the place of the old one: all synced watchers
  /// go on from the new store's history (WATCH-85). Runs on the apply loop.
  void reset(long revision) {
    for (SyncedEntry entry : endAll(revision)) {
      entry.stream.inbox.signal();
    }
  }

  private synchronized List<SyncedEntry> endAll(long revision) {
    recent.clear();
    List<SyncedEntry> all = index.all();
    for (SyncedEntry entry : all) {
      end(entry, last);
    }
    last = revision;
    return all;
  }

  /// See [RecentEvents#expireBelow].
  synchronized void expireBelow(long revision, long reserveBytes) {
    recent.expireBelow(revision, reserveBytes);
  }

  /// Takes a new watcher in.
  synchronized Joined join(StoreWatcher watcher, MarkedStream stream) {
    open++;
    long next = watcher.startRevision == 0 ? last + 1 : watcher.startRevision;
    return new Joined(last, next, enter(watcher, next, stream));
  }

  /// Makes a watcher synced if no committed revision is left that it has not seen.
  ///
  /// @param next first revision it needs
  /// @return null if it is still behind
  @Nullable SyncedEntry markSynced(StoreWatcher watcher, long next, MarkedStream stream) {
    // A watcher that is far behind, the common case, needs no lock.
    return next > last ? enter(watcher, next, stream) : null;
  }

  private synchronized @Nullable SyncedEntry enter(
      StoreWatcher watcher, long next, MarkedStream stream) {
    if (next <= last) {
      return null;
    }
    SyncedEntry entry = new SyncedEntry(watcher, next, stream);
    index.add(entry);
    return entry;
  }

  /// Takes a watcher out that is about to read history.
  ///
  /// @return the revision through which its marks are complete, 0 if it had left already
  synchronized long markUnsynced(SyncedEntry entry) {
    if (!entry.isInGroup()) {
      return 0;
    }
    index.remove(entry);
    return last;
  }

  /// Takes a watcher out for good.
  ///
  /// @param entry null if it is unsynced
  synchronized void leave(@Nullable SyncedEntry entry) {
    open--;
    if (entry != null && entry.isInGroup()) {
      index.remove(entry);
    }
  }

  /// Takes out all watchers of a stream that closes.
  void leaveAll(Collection<StoreWatcher> watchers) {
    var left = watchers.iterator();
    while (left.hasNext()) {
      synchronized (this) {
        for (int i = 0; i < CLOSE_SLICE && left.hasNext(); i++) {
          leave(left.next().entry);
        }
      }
    }
  }

  synchronized int open() {
    return open;
  }

  synchronized int unsynced() {
    return open - index.size();
  }
}
