package dev.etcdj.mvcc.watch;

import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.StoreEvent;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.IntUnaryOperator;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Sends committed events to watchers. A watcher is a position (the next revision it needs), a
/// range and flags. It takes recent events, which are encoded once for all, from a shared ring, and
/// older ones from the store's history. No watcher makes the writer wait, and none has a queue that
/// grows.
public final class WatchHub implements KvStore.EventSink, AutoCloseable {
  /// @param cacheBytes what the recent events may take at the moment, and again the chunks of
  ///     history; any thread may ask
  /// @param ringRevisions most revisions kept
  /// @param maxResponseBytes a response this long is fragmented on request (WATCH-90)
  /// @param progressIntervalNanos pause between progress notifications (WATCH-71)
  /// @param catchUpRevisions most distinct revisions in a response to an unsynced watcher
  ///     (WATCH-46)
  /// @param largeRevisionBytes a revision whose events take more is read from the store, not held
  /// @param maxWholeBytes events of one revision that take more in wire form are sent in fragments
  ///     to any watcher
  public record Options(
      LongSupplier cacheBytes,
      int ringRevisions,
      int maxResponseBytes,
      long progressIntervalNanos,
      int catchUpRevisions,
      long largeRevisionBytes,
      long maxWholeBytes) {
    /// For caches of a fixed size, which hold revisions of any size.
    public Options(
        long ringBytes,
        int ringRevisions,
        int maxResponseBytes,
        long progressIntervalNanos,
        int catchUpRevisions) {
      this(
          () -> ringBytes,
          ringRevisions,
          maxResponseBytes,
          progressIntervalNanos,
          catchUpRevisions,
          Long.MAX_VALUE,
          Integer.MAX_VALUE);
    }
  }

  final Options options;
  final LongSupplier nanoClock;
  final Runnable wakeSync;
  final SyncedGroup group;
  final HistorySource history;
  final HistoryCache cache;
  final RecentBlocks blocks;
  final HistoryRequests requests;
  final HistoryLoader loader;
  final ProgressTimers timers;

  private final EventExpiry expiry;
  private final IntUnaryOperator randomInt;
  private final AtomicLong streams = new AtomicLong();
  private final Set<ClientStream> openStreams = ConcurrentHashMap.newKeySet();
  private final LongAdder sentEvents = new LongAdder();

  /// @param randomInt a number from 0 to below its argument
  /// @param wakeSync tells the runner of [#doWork] (thread `watch-sync`) that there is work
  public WatchHub(
      Options options, LongSupplier nanoClock, IntUnaryOperator randomInt, Runnable wakeSync) {
    this.options = options;
    this.nanoClock = nanoClock;
    this.randomInt = randomInt;
    this.wakeSync = wakeSync;
    this.group =
        new SyncedGroup(
            new RecentEvents(options.ringRevisions(), options.cacheBytes()),
            options.largeRevisionBytes());
    this.cache = new HistoryCache(options.cacheBytes());
    this.history = new HistorySource(new EventValues(group.recent, cache));
    this.blocks = new RecentBlocks(history);
    this.requests = new HistoryRequests(wakeSync);
    this.loader = new HistoryLoader(group, history, requests, cache, options, nanoClock);
    this.timers = new ProgressTimers(wakeSync);
    this.expiry = new EventExpiry(group, cache, openStreams);
  }

  /// Sets the store to read history from, before the first stream is opened.
  public void attach(KvStore store) {
    replaceStore(() -> store);
  }

  void attach(WatchableStore store) {
    replace(() -> store);
  }

  /// Takes another store in place of the present one, whose contents `replacement` may destroy. No
  /// history is read while it runs, and no commit may run either. Watchers go on from the new
  /// store's history (WATCH-85).
  public void replaceStore(Supplier<KvStore> replacement) {
    replace(
        () -> {
          KvStore store = replacement.get();
          history.holds.reset(store);
          return WatchableStore.of(store);
        });
  }

  void replace(Supplier<WatchableStore> replacement) {
    WatchableStore now = history.replace(replacement);
    // What was read stays true, but may be compacted by now.
    cache.clear();
    group.reset(now.revision());
  }

  /// @param wake see [WatchStream#poll]; called from any thread, must be cheap and not block
  public WatchStream openStream(Runnable wake) {
    return openStream(wake, _ -> true);
  }

  /// As [#openStream(Runnable)], for a caller whose memory is limited.
  public WatchStream openStream(Runnable wake, StreamMemory memory) {
    long interval = Math.max(1, options.progressIntervalNanos());
    int tenthMicros = (int) Math.min(Integer.MAX_VALUE, interval / 10_000);
    long extra = tenthMicros > 0 ? randomInt.applyAsInt(tenthMicros) * 1000L : 0;
    return new ClientStream(this, streams.incrementAndGet(), wake, memory, interval + extra);
  }

  /// Runs on the apply loop.
  @Override
  public void committed(long revision, List<StoreEvent> events) {
    group.committed(revision, events);
    // A revision with many events may become large through its previous values.
    RevisionEvents made = group.recent.get(revision);
    boolean hold = made != null && made.isIndexed() && group.open() > 0;
    if (hold) {
      history.holds.add(revision, nanoClock.getAsLong());
    }
    if (hold || expiry.needsStart()) {
      wakeSync.run();
    }
  }

  /// Step of thread `watch-sync`: reads history for unsynced watchers, frees old events, and tells
  /// streams when progress notifications are due.
  ///
  /// @return whether there was something to do
  public boolean doWork() {
    long now = nanoClock.getAsLong();
    expiry.run(now);
    history.holds.expire(now, () -> pendingEvents() == 0 && unsyncedCount() == 0);
    if (history.holds.beginRenewal(now)) {
      openStreams.forEach(ClientStream::requestRenewal);
    }
    boolean fired = timers.fire(now);
    return loader.doWork() || fired;
  }

  /// Nanoseconds until `doWork` has something to do, [Long#MAX_VALUE] for nothing. Thread
  /// `watch-sync`.
  public long nanosUntilDue() {
    long now = nanoClock.getAsLong();
    long timed = Math.min(timers.nanosUntilDue(now), expiry.nanosUntilDue(now));
    return Math.min(loader.nanosUntilDue(), Math.min(timed, history.holds.nanosUntilDue(now)));
  }

  /// The latest revision that watchers can be sent. Any thread.
  public long revision() {
    return group.last();
  }

  void streamOpened(ClientStream stream) {
    openStreams.add(stream);
  }

  void streamClosed(ClientStream stream) {
    openStreams.remove(stream);
  }

  void sent(int events) {
    sentEvents.add(events);
  }

  /// Streams now open, for metrics.
  public int streamCount() {
    return openStreams.size();
  }

  /// Events that concern synced watchers and wait until their clients have room, for metrics.
  public long pendingEvents() {
    return openStreams.stream().mapToLong(ClientStream::pendingEvents).sum();
  }

  /// Events handed to clients, for metrics.
  public long sentEvents() {
    return sentEvents.sum();
  }

  /// Watchers now open, for metrics.
  public int watcherCount() {
    return group.open();
  }

  /// Watchers that need history, for metrics.
  public int unsyncedCount() {
    return group.unsynced();
  }

  @Override
  public void close() {
    history.holds.reset(null);
    cache.clear();
  }
}
