/// Watches: from a committed revision to the messages of every client that asked for it.
///
/// Read in this order: `WatchHub` (the whole), `StoreWatcher` (a position), `SyncedGroup` (commits
/// mark watchers), `Marks` (how a mark reaches the watcher's stream), `ClientStream` (what a client
/// gets next), `SyncedSender` (from the recent events, one response per revision), `UnsyncedSender`
/// and `HistoryLoader` (from history, in shared chunks); then the containers `RecentEvents`,
/// `WatcherIndex`, `RangeTree`, `HistoryCache`.
///
/// A watcher is synced, unsynced or ended. It holds no events: every message is made when its
/// stream polls, out of a ring or a chunk that all watchers share. So a stream that does not poll
/// costs its `QueuedMessages` and positions: its watchers then leave the synced group after 128
/// marks and are not looked at again until it polls.
///
/// A delivery costs its events plus its deliveries. A commit finds watchers in `WatcherIndex`, and
/// a watcher finds its events through `KeyBlocks` in a revision and through the index of a
/// `HistoryChunk` in history.
///
/// `UnsentEvents` tells the server which watchers are behind. The server decides whether they wait
/// for it or for their client, and whether writers should slow down.
///
/// | thread     | owns                         | receives             | hands over                |
/// |------------|------------------------------|----------------------|---------------------------|
/// | apply-loop | nothing, see the locks       | committed revisions  | marks to `StreamInbox`    |
/// | event-loop | `ClientStream` and its parts | marks, grants, ticks | asks to `HistoryRequests` |
/// | watch-sync | `HistoryLoader`, the expiry  | requests for history | grants to `StreamInbox`   |
///
/// The apply loop waits for `SyncedGroup` and `HistoryHolds`. An event loop waits for all locks
/// below, and for the store when a watcher with prev_kv gets a recent event whose previous value
/// nobody has looked up yet; this happens once per event for all watchers. It also reads up to 256
/// events of a large revision (`EventSelector`). All other reads are those of watch-sync.
///
/// State that several threads change has one lock each, the monitor of its class:
///
/// | lock              | guards                                                           |
/// |-------------------|------------------------------------------------------------------|
/// | `SyncedGroup`     | index, `SyncedEntry`, `MarkedStream`, writes to `RecentEvents`   |
/// | `HistoryCache`    | chunks of history, and which streams claim them                  |
/// | `HistoryRequests` | requests that watch-sync has not taken yet                       |
/// | `ProgressTimers`  | timers                                                           |
/// | `HistorySource`   | which store is read: shared for reads, exclusive for replacement |
///
/// Lock order: the monitors are leaves, none is held while another lock is taken, and nothing is
/// woken under one of them. `HistorySource` is held while the store takes its own locks. The
/// exception is `HistoryHolds`, which delays compaction after a large revision: its monitor is held
/// while `SyncedGroup` is asked, and while the compactor is woken.
///
/// `Marks`, `StreamInbox` and `WatchEvent` carry values between threads without a lock; each says
/// of every field who writes it.
///
/// Bounds: recent events by revisions and bytes, and `EventExpiry` drops those that were sent;
/// chunks of history by bytes, and while streams claim all of them no further one is read, for at
/// most 100 ms; marks by one place per watcher; requests by one per stream; control answers by
/// [WatchStream#acceptsControl]; a response to an unsynced watcher by revisions and bytes; watchers
/// by `StreamMemory`. Of a large revision the containers hold only the index: `LargeResponse` reads
/// its events into memory that the stream has reserved.
///
/// Invariants:
/// - `last` of the group reaches a revision only when every synced watcher it concerns is marked.
/// - A watcher is in the synced group, or in its stream's hands, or ended.
/// - `next` of a watcher only grows, and every matching event below it was sent.
@NullMarked
package dev.etcdj.mvcc.watch;

import org.jspecify.annotations.NullMarked;
