package dev.etcdj.mvcc.watch;

import dev.etcdj.proto.check.OwnedBy;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/// Progress notifications of one stream, for those of its watchers that asked for them
/// (WATCH-71). When they are due, the stream goes once through the watchers: each that has nothing
/// to send and was sent nothing since the last time gets one.
///
/// [WatchStream#notifyProgress] adds notifications between these rounds.
@OwnedBy("event-loop")
final class PeriodicProgress {
  /// A stream with more such watchers gets only the periodic notifications.
  static final int MAX_EXTRA_NOTIFICATIONS = 1024;

  private final WatchHub hub;
  private final StreamInbox inbox;
  private final long streamNumber;
  private final long intervalNanos;
  private final long openedNanos;
  private final List<StoreWatcher> notified = new ArrayList<>();

  /// Watchers before this one had their turn.
  private int nextNotified;

  /// How many of `notified` are cancelled.
  private int cancelled;

  /// Extra notifications are due while `wantedRevision` > `toldRevision`.
  private long wantedRevision;

  private long toldRevision;

  private ProgressTimers.@Nullable Timer timer;

  PeriodicProgress(WatchHub hub, StreamInbox inbox, long streamNumber, long intervalNanos) {
    this.hub = hub;
    this.inbox = inbox;
    this.streamNumber = streamNumber;
    this.intervalNanos = intervalNanos;
    this.openedNanos = hub.nanoClock.getAsLong();
  }

  void add(StoreWatcher watcher) {
    // While a round is under way the watcher takes part in it, else it waits for the next.
    nextNotified += nextNotified == notified.size() ? 1 : 0;
    notified.add(watcher);
    if (notified.size() == 1) {
      scheduleTick();
    }
  }

  /// Cancelled watchers leave the list together, so that each costs constant time.
  void remove(StoreWatcher watcher) {
    if (watcher.progressNotify && 2 * ++cancelled >= notified.size()) {
      dropCancelled();
    }
  }

  void dropCancelled() {
    nextNotified =
        (int) notified.stream().limit(nextNotified).filter(each -> !each.cancelled).count();
    notified.removeIf(each -> each.cancelled);
    cancelled = 0;
  }

  /// See [WatchStream#notifyProgress].
  void requestExtra() {
    long revision = hub.history.revision();
    int watchers = notified.size() - cancelled;
    if (revision > toldRevision && watchers > 0 && watchers <= MAX_EXTRA_NOTIFICATIONS) {
      wantedRevision = revision;
      hub.group.signalAt(revision, inbox);
    }
  }

  /// All watchers have been told `revision`.
  void told(long revision) {
    toldRevision = revision;
  }

  boolean isExtraDue(long limit) {
    return toldRevision < wantedRevision && wantedRevision <= limit;
  }

  /// @param revision all synced watchers have been sent their events up to it
  void addExtra(long revision, Queue<WatchMessage> into) {
    told(revision);
    for (StoreWatcher watcher : notified) {
      if (!watcher.cancelled && watcher.entry != null && revision >= watcher.startRevision) {
        into.add(new WatchMessage.Progress(watcher.id, revision));
      }
    }
  }

  /// The next notification of the round that is due, null if there is none.
  @Nullable WatchMessage next() {
    if (inbox.takeTick()) {
      nextNotified = 0;
      if (!notified.isEmpty()) {
        scheduleTick();
      }
    }
    while (nextNotified < notified.size()) {
      StoreWatcher watcher = notified.get(nextNotified++);
      // Read before the watcher's marks: see SyncedGroup.
      long revision = hub.group.last();
      boolean quiet = !watcher.sentSinceTick;
      watcher.sentSinceTick = false;
      if (quiet && isUpToDate(watcher) && revision >= watcher.startRevision) {
        return new WatchMessage.Progress(watcher.id, revision);
      }
    }
    return null;
  }

  private static boolean isUpToDate(StoreWatcher watcher) {
    SyncedEntry entry = watcher.entry;
    return !watcher.cancelled && entry != null && !entry.isEnded() && !entry.isHeld();
  }

  private void scheduleTick() {
    long now = hub.nanoClock.getAsLong();
    long ticks = (now - openedNanos) / intervalNanos + 1;
    var next = new ProgressTimers.Timer(openedNanos + ticks * intervalNanos, streamNumber, inbox);
    hub.timers.replace(timer, next);
    timer = next;
  }

  void close() {
    if (timer != null) {
      hub.timers.cancel(timer);
    }
  }
}
