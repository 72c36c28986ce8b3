package dev.etcdj.mvcc.watch;

import com.google.protobuf.ByteString;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// The watchers of one client stream. Bounded: a client that does not read costs the positions of
/// its watchers only. The stream belongs to one thread, the call's event loop, which alone calls
/// its methods, except where they say otherwise.
public interface WatchStream extends UnsentEvents, AutoCloseable {
  /// How the reason begins for which a watcher is refused or cancelled for lack of memory.
  String TOO_MANY_WATCHERS = "etcdserver: the watcher exceeds the member's limit \"watchers\"";

  /// Answered by [WatchMessage.Created] or [WatchMessage.CreateFailed] in call order.
  void create(WatchSpec spec);

  /// Queues a failed create's answer, for refusals decided elsewhere (permission).
  void refuse(String reason);

  /// Answered by [WatchMessage.Cancelled]; unknown ids are not answered (WATCH-61).
  void cancel(long watchId);

  /// From now on, cancels the watchers that `guard` refuses, with [WatchMessage.Cancelled].
  void guardWith(WatchGuard guard);

  /// Cancels the newest watchers until `bytes` are given back, because others need the memory.
  void shed(long bytes);

  /// Answered by [WatchMessage.Progress] if all watchers are synced, else not at all (WATCH-74).
  void requestProgress();

  /// From now on, progress requests that meet an unsynced watcher get one response after its
  /// catch-up.
  void deferProgressRequests();

  /// Tells each watcher with `progress_notify` the store's revision, under the watcher's own ID and
  /// after the events up to that revision. Does nothing if they have been told that revision.
  void notifyProgress();

  /// The next message, or null when there is none now. After null, `wake` of
  /// [WatchHub#openStream] is called once when there may be one again. A caller whose client does
  /// not read stops calling; nothing is prepared for it until it calls again.
  @Nullable WatchMessage poll();

  /// Keeps the events that are due for a client that has no room, so that a compaction does not end
  /// its watchers. [#poll] returns them first. While more fit, a new event wakes the stream.
  void queueEvents();

  /// Names the group of streams in whose turns history is read for this one. Groups are compared
  /// with `equals`; by default all streams are in one.
  void readHistoryAs(Object group);

  /// The number of its watchers. Any thread.
  int watcherCount();

  /// Gives `visitor` the key and the range end of up to `count` watchers. Any thread.
  void forSomeRanges(int count, BiConsumer<ByteString, ByteString> visitor);

  /// Whether one of its watchers is unsynced, so that there is history to send beside new changes.
  boolean isBehind();

  /// Whether one more `create`, `refuse`, `cancel` or `requestProgress` finds room for its answer.
  /// While it does not, the caller takes no further request off the wire. Each [#poll] may change
  /// this.
  boolean acceptsControl();

  /// Ends all watchers. Nothing is delivered afterwards.
  @Override
  void close();
}
