package dev.etcdj.mvcc.watch;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.status.RpcError;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SequencedSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// One client's watchers. All of it belongs to the stream's event loop, which takes message after
/// message with [#poll]; other threads reach it through its [StreamInbox] only.
@OwnedBy("event-loop")
final class ClientStream implements WatchStream {
  /// Control answers and progress requests that may wait (WATCH-81).
  private static final int MAX_CONTROL = 16;

  private static final int MAX_SHED_BYTES = 256 << 10;

  /// Events that a stream looks at before the event loop gets to its other work.
  private static final int TURN_WORK = 1 << 14;

  static final String EMPTY_RANGE = "mvcc: watcher range is empty";
  static final String DUPLICATE_ID = "mvcc: duplicate watch ID provided on the WatchStream";

  private final SyncedGroup group;
  private final StreamInbox inbox;
  private final MarkedStream marked;

  /// Other threads read it, for [#forEachBehind].
  private final Map<Long, StoreWatcher> watchers = new ConcurrentHashMap<>();

  /// The same watchers, oldest first.
  private final SequencedSet<StoreWatcher> byAge = new LinkedHashSet<>();

  /// The memory of watchers that were shed and may still be in a sender's queue.
  private long shedBytes;

  private final Queue<WatchMessage> control = new ArrayDeque<>();
  private final Fragments fragments;
  private final SyncedSender syncedSender;
  private final UnsyncedSender unsyncedSender;
  private final PeriodicProgress periodicProgress;

  private final RequestedProgress requestedProgress;

  private long nextAutoId;
  /// Bytes of events that synced watchers may send before the unsynced ones get their next turn.
  /// Both get the same share of the stream, although a response from history is much longer.
  private long syncedCreditBytes;

  /// Whether a watcher has left the synced group, and may not have caught up yet. Written by
  /// the event loop, read by watch-sync.
  private volatile boolean fellBehind;

  private boolean closed;
  private final WatchHub hub;
  private final StreamMemory memory;
  private final QueuedMessages queued;

  /// Whether the next message is made for `queued`.
  private boolean queueing;

  /// Whether `memory` has refused a message in this poll.
  private boolean waitsForMemory;

  private WatchGuard guard = WatchGuard.NONE;

  /// Whether the last message was a fragment that others follow.
  private boolean inFragments;

  /// See [#countWork].
  private long work;

  /// The event loop.
  private final OwnerThread owner = new OwnerThread();

  /// @param number order of opening
  /// @param wake see [WatchStream#poll]
  ClientStream(
      WatchHub hub, long number, Runnable wake, StreamMemory memory, long progressIntervalNanos) {
    this.memory = memory;
    this.queued = new QueuedMessages(memory);
    this.hub = hub;
    this.group = hub.group;
    this.inbox = new StreamInbox(wake);
    this.marked = new MarkedStream(inbox);
    this.fragments = new Fragments(hub.options.maxResponseBytes());
    this.syncedSender = new SyncedSender(this, hub);
    this.unsyncedSender = new UnsyncedSender(this, hub, inbox, marked);
    this.periodicProgress = new PeriodicProgress(hub, inbox, number, progressIntervalNanos);
    this.requestedProgress = new RequestedProgress(hub, inbox, byAge);
    hub.streamOpened(this);
  }

  // Requests

  @Override
  public void create(WatchSpec spec) {
    assert owner.isCurrent() : owner;
    WatchRange range = WatchRange.of(spec.key(), spec.rangeEnd());
    if (spec.startRevision() < 0) {
      refuse(RpcError.COMPACTED.text());
    } else if (range.isEmpty()) {
      refuse(EMPTY_RANGE);
    } else if (spec.watchId() != 0 && watchers.containsKey(spec.watchId())) {
      refuse(DUPLICATE_ID);
    } else if (!closed) {
      long id = spec.watchId() != 0 ? spec.watchId() : freeId();
      join(new StoreWatcher(id, range, spec));
    }
  }

  private String noMemory() {
    return TOO_MANY_WATCHERS
        + " of "
        + memory.limitBytes()
        + " bytes; cancel some watchers, or raise --memory-limit";
  }

  private long freeId() {
    while (watchers.containsKey(nextAutoId)) {
      nextAutoId++;
    }
    return nextAutoId++;
  }

  private void join(StoreWatcher watcher) {
    if (!memory.hold(watcher.heapBytes())) {
      refuse(noMemory());
      return;
    }
    SyncedGroup.Joined joined = group.join(watcher, marked);
    watchers.put(watcher.id, watcher);
    byAge.add(watcher);
    watcher.next = joined.next();
    watcher.entry = joined.entry();
    if (watcher.entry == null) {
      toUnsynced(watcher);
    }
    if (watcher.progressNotify) {
      periodicProgress.add(watcher);
    }
    answer(new WatchMessage.Created(watcher.id, joined.revision()));
  }

  @Override
  public void refuse(String reason) {
    assert owner.isCurrent() : owner;
    answer(new WatchMessage.CreateFailed(-1, group.last(), reason));
  }

  @Override
  public void cancel(long watchId) {
    assert owner.isCurrent() : owner;
    StoreWatcher watcher = watchers.get(watchId);
    if (watcher != null) {
      cancel(watcher, "");
    }
  }

  private void cancel(StoreWatcher watcher, String reason) {
    watchers.remove(watcher.id);
    byAge.remove(watcher);
    group.leave(watcher.entry);
    memory.unhold(watcher.heapBytes());
    watcher.cancelled = true;
    periodicProgress.remove(watcher);
    unsyncedSender.remove(watcher);
    answer(new WatchMessage.Cancelled(watcher.id, group.last(), reason));
  }

  @Override
  public void guardWith(WatchGuard newGuard) {
    guard = newGuard;
  }

  @Override
  public void shed(long bytes) {
    assert owner.isCurrent() : owner;
    String reason = noMemory();
    long target = shedBytes + bytes;
    while (shedBytes < target && !byAge.isEmpty()) {
      shedBytes += byAge.getLast().heapBytes();
      cancel(byAge.getLast(), reason);
    }
    // The queues drop them only as the client reads, which it may never do.
    if (shedBytes >= MAX_SHED_BYTES) {
      shedBytes = 0;
      syncedSender.take(inbox.takeMarks());
      syncedSender.dropCancelled();
      unsyncedSender.dropCancelled();
      periodicProgress.dropCancelled();
    }
  }

  @Override
  public void requestProgress() {
    assert owner.isCurrent() : owner;
    requestedProgress.request();
  }

  @Override
  public void deferProgressRequests() {
    requestedProgress.deferRequests();
  }

  @Override
  public void notifyProgress() {
    assert owner.isCurrent() : owner;
    periodicProgress.requestExtra();
  }

  @Override
  public boolean acceptsControl() {
    assert owner.isCurrent() : owner;
    return control.size() + requestedProgress.size() < MAX_CONTROL;
  }

  private void answer(WatchMessage message) {
    control.add(message);
    inbox.signal();
  }

  // Delivery

  @Override
  public @Nullable WatchMessage poll() {
    assert owner.isCurrent() : owner;
    WatchMessage message = queued.isEmpty() ? make() : queued.poll();
    if (message != null) {
      hub.sent(message.eventCount());
    }
    return message;
  }

  @Override
  public void queueEvents() {
    assert owner.isCurrent() : owner;
    queueing = true;
    try {
      for (WatchMessage next; queued.hasRoom() && (next = make()) != null; ) {
        queued.add(next);
      }
    } finally {
      queueing = false;
    }
  }

  /// History is read only for a client that has room.
  private boolean needsRoom() {
    return queueing && unsyncedSender.hasWork();
  }

  private @Nullable WatchMessage make() {
    inbox.disarm();
    waitsForMemory = false;
    while (!closed && !needsRoom()) {
      long told = marked.marked();
      WatchMessage message = guarded(isPaused() ? fragments.next() : next());
      if (message != null) {
        return message;
      }
      inbox.arm();
      boolean yields = isPaused();
      work = 0;
      if (waitsForMemory) {
        return null;
      }
      if (yields) {
        inbox.signal();
        return null;
      }
      boolean more =
          unsyncedSender.isExclusive() ? inbox.hasGrant() : !inbox.isEmpty() || hasMore(limit());
      if (!more || !inbox.tryDisarm()) {
        marked.sentAll(told);
        return null;
      }
    }
    return null;
  }

  /// Cancels the watchers that have lost their permission. If `made` has events for one of them, or
  /// is null, returns the next control message in its place.
  ///
  /// A response whose first fragment has left is finished first, because clients join fragments
  /// without regard to their watcher. All its events are older than the change.
  private @Nullable WatchMessage guarded(@Nullable WatchMessage made) {
    WatchGuard.Permissions permissions = inFragments ? null : guard.takeChange();
    WatchMessage message = made;
    if (permissions != null) {
      for (StoreWatcher watcher : List.copyOf(byAge)) {
        WatchRange range = watcher.filter.range();
        String reason = permissions.refusal(range.key, range.rangeEnd());
        if (reason != null) {
          cancel(watcher, reason);
        }
      }
      if (made == null || (made.eventCount() > 0 && !watchers.containsKey(made.watchId()))) {
        fragments.clear();
        message = unsyncedSender.isExclusive() ? null : control.poll();
      }
    }
    if (message != null) {
      inFragments = message.fragment();
    }
    return message;
  }

  @Override
  public boolean hasUnsent() {
    return marked.pending() > 0 || unsyncedSender.hasFollowing() || !queued.isEmpty();
  }

  /// Any thread.
  long pendingEvents() {
    return marked.pending() + queued.eventCount();
  }

  /// The first revision that a watcher needs, among those that need none below `oldest`;
  /// [Long#MAX_VALUE] without one. Any thread. If a position is out of date, its watcher may have
  /// to read the store.
  long firstUnsentFrom(long oldest) {
    long first = Long.MAX_VALUE;
    // The stream's other watchers wait behind an exclusive response, whatever the marks say.
    if (hasUnsent() || unsyncedSender.isExclusive()) {
      for (StoreWatcher watcher : watchers.values()) {
        long unsent = watcher.firstUnsent();
        first = unsent >= oldest ? Math.min(first, unsent) : first;
      }
    }
    return first;
  }

  /// Lets the stream renew the [HistoryHolds] that it needs. Thread watch-sync.
  void requestRenewal() {
    if (fellBehind || hasUnsent()) {
      memory.runIfReading(this::renewHolds);
    }
  }

  private void renewHolds() {
    assert owner.isCurrent() : owner;
    fellBehind = unsyncedSender.hasWork();
    long completeFrom = hub.history.completeFrom();
    byAge.stream()
        .filter(watcher -> watcher.wasSynced || watcher.entry != null)
        .mapToLong(StoreWatcher::firstUnsent)
        .filter(revision -> revision >= completeFrom)
        // The revision before it has the previous values.
        .map(revision -> Math.max(completeFrom, revision - 1))
        .min()
        .ifPresent(revision -> hub.history.holds.renew(revision, hub.nanoClock.getAsLong()));
  }

  @Override
  public void forEachBehind(Visitor visitor) {
    Map<Long, Long> first = queued.firstRevisions();
    for (StoreWatcher watcher : watchers.values()) {
      watcher.visitIfBehind(first.getOrDefault(watcher.id, Long.MAX_VALUE), visitor);
    }
  }

  @Override
  public int watcherCount() {
    return watchers.size();
  }

  @Override
  public void forSomeRanges(int count, BiConsumer<ByteString, ByteString> visitor) {
    watchers.values().stream()
        .limit(count)
        .map(watcher -> watcher.filter.range())
        .forEach(range -> visitor.accept(range.key, range.rangeEnd()));
  }

  @Override
  public void readHistoryAs(Object streams) {
    inbox.historyGroup = streams;
  }

  @Override
  public boolean isBehind() {
    assert owner.isCurrent() : owner;
    return unsyncedSender.hasWork();
  }

  private @Nullable WatchMessage next() {
    if (unsyncedSender.isExclusive()) {
      return nextUnsynced();
    }
    WatchMessage message = fragments.next();
    if (message == null) {
      message = control.poll();
    }
    if (message == null) {
      message = periodicProgress.next();
    }
    if (message != null) {
      return message;
    }
    // Read before the marks: see SyncedGroup.
    long limit = limit();
    syncedSender.take(inbox.takeMarks());
    message = syncedCreditBytes <= 0 ? nextUnsynced() : null;
    if (message == null && !isPaused()) {
      message = syncedSender.next(limit);
      if (syncedCreditBytes > 0 && message instanceof WatchMessage.Events events) {
        syncedCreditBytes -= Fragments.encodedBytes(events);
      }
    }
    if (isPaused()) {
      return message;
    }
    if (message == null) {
      message = nextProgress(limit);
    }
    // Even after its turn: a synced watcher may just have become unsynced.
    return message != null ? message : nextUnsynced();
  }

  private @Nullable WatchMessage nextUnsynced() {
    WatchMessage message = needsRoom() ? null : unsyncedSender.next();
    if (!unsyncedSender.hasWork()) {
      requestedProgress.caughtUp();
    }
    if (message instanceof WatchMessage.Events events) {
      syncedCreditBytes = Fragments.encodedBytes(events);
    } else if (message instanceof WatchMessage.PackedEvents packed) {
      syncedCreditBytes = packed.encoded().size();
    } else if (work >= TURN_WORK) {
      // A search through history that finds no events has used a turn, too.
      syncedCreditBytes = EventBatch.MAX_BYTES;
    }
    return message;
  }

  private long limit() {
    return requestedProgress.limit(group.last());
  }

  private boolean hasMore(long limit) {
    return syncedSender.hasMore(limit)
        || requestedProgress.isDue(limit)
        || isExtraProgressDue(limit);
  }

  private boolean isExtraProgressDue(long limit) {
    return periodicProgress.isExtraDue(limit) && !unsyncedSender.hasWork();
  }

  /// @param limit all synced watchers have been sent their events up to it
  private @Nullable WatchMessage nextProgress(long limit) {
    if (requestedProgress.isDue(limit)) {
      WatchMessage.Progress response = requestedProgress.respond();
      periodicProgress.told(response.revision());
      return response;
    }
    if (isExtraProgressDue(limit)) {
      periodicProgress.addExtra(limit, control);
    }
    return control.poll();
  }

  /// Reserves the memory for a message with these events. If that fails, the caller leaves its
  /// watcher where it is, and this poll ends.
  boolean reserve(List<EncodedEvent> wires) {
    return wires.isEmpty() || reserve(Fragments.encodedBytes(wires));
  }

  boolean reserve(long bytes) {
    waitsForMemory = !(queueing ? memory.mayQueue(bytes) : memory.reserve(bytes));
    return !waitsForMemory;
  }

  /// Counts events that were looked at. After [#TURN_WORK] of them the turn ends.
  void countWork(int events) {
    work += events;
  }

  /// Makes [#poll] return null once, and wakes the stream for its next turn.
  void endTurn() {
    work = TURN_WORK;
  }

  /// Whether this poll must make no further message.
  boolean isPaused() {
    return waitsForMemory || work >= TURN_WORK;
  }

  /// Makes a message of gathered events; of a large one the first fragment.
  WatchMessage events(StoreWatcher watcher, long revision, List<EncodedEvent> wires) {
    watcher.sentSinceTick = true;
    var whole = new WatchMessage.Events(watcher.id, revision, wires, false);
    return watcher.fragment ? fragments.split(whole) : whole;
  }

  /// The watcher needs history.
  void toUnsynced(StoreWatcher watcher) {
    watcher.wasSynced |= watcher.entry != null;
    if (watcher.wasSynced) {
      fellBehind = true;
    }
    watcher.following |= watcher.entry != null;
    watcher.entry = null;
    requestedProgress.fellBehind();
    unsyncedSender.add(watcher);
  }

  @Override
  public void close() {
    assert owner.isCurrent() : owner;
    if (closed) {
      return;
    }
    closed = true;
    hub.streamClosed(this);
    inbox.close();
    group.leaveAll(watchers.values());
    queued.clear();
    byAge.clear();
    watchers.clear();
    periodicProgress.close();
    unsyncedSender.close();
  }
}
