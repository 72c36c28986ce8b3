package dev.etcdj.server.admission.policy;

import dev.etcdj.core.pipeline.StreamCall;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.server.admission.WatchBacklog;

/// Finds out whether a watch stream whose send queue is full waits for its client or for the
/// server.
///
/// The queue may wait for the event loop: for the flush, for the connection's next turns to write,
/// or for a window update that lies in the socket behind unread requests. So the check lets the
/// loop poll its sockets until all of that can have happened. These polls take no time on an idle
/// loop, and on a busy one their time is the server's.
///
/// If the queue is still full then, the client has no room. That finding holds for a short period
/// and is then checked again, because a loop that gets no CPU would not see the client make room.
@OwnedBy("event-loop")
final class ClientFullCheck implements Runnable {
  /// A client that accepts fewer bytes than this per poll is the slower side.
  static final int BYTES_PER_POLL = 256 << 10;

  /// The check waits for at most this many polls that leave requests unread, so that a client that
  /// floods its connection cannot hide that it does not read.
  static final int MAX_POLLS_BEHIND = 256;

  /// The period doubles with each check. A finding whose period would exceed the maximum holds
  /// until the client reads, so a stalled stream needs no timer.
  static final long FIRST_PERIOD_NANOS = 10_000_000;

  private static final long MAX_PERIOD_NANOS = 1_000_000_000;

  private final StreamCall call;
  private final WatchBacklog.Stream stream;
  private final Runnable whileFull;

  /// Counts the turns, so that the timer of an earlier turn has no effect.
  private long turn;

  private boolean started;
  private boolean found;
  private boolean awaitsPoll;
  private long pollsLeft;
  private int pollsBehindLeft;
  private long readPauses;
  private long periodNanos;

  /// @param whileFull runs when the client is found to have no room, and at each later [#start]
  ClientFullCheck(StreamCall call, WatchBacklog.Stream stream, Runnable whileFull) {
    this.whileFull = whileFull;
    this.call = call;
    this.stream = stream;
    queued(0);
  }

  /// The stream has queued a turn of messages. The check starts over for them.
  void queued(long bytes) {
    turn++;
    found = false;
    started = false;
    pollsLeft = bytes / BYTES_PER_POLL;
    pollsBehindLeft = MAX_POLLS_BEHIND;
    periodNanos = FIRST_PERIOD_NANOS;
  }

  /// The send queue is full.
  void start() {
    if (found) {
      whileFull.run();
    }
    if (!started) {
      started = true;
      awaitPoll();
    }
  }

  private void awaitPoll() {
    readPauses = call.readPauses();
    if (!awaitsPoll) {
      awaitsPoll = true;
      call.loop().enqueueAfterPoll(this);
    }
  }

  /// Runs after a poll.
  @Override
  public void run() {
    awaitsPoll = false;
    if (!started || call.hasEnded() || call.isReady()) {
      started = false;
    } else if (call.readPauses() != readPauses && pollsBehindLeft > 0) {
      pollsBehindLeft--;
      awaitPoll();
    } else if (pollsLeft > 0) {
      pollsLeft--;
      awaitPoll();
    } else {
      reportFull();
    }
  }

  private void reportFull() {
    found = true;
    whileFull.run();
    long thisTurn = turn;
    Runnable again =
        () -> {
          if (turn == thisTurn) {
            awaitPoll();
          }
        };
    if (periodNanos <= MAX_PERIOD_NANOS && call.loop().tryEnqueueAfter(periodNanos, again)) {
      stream.clientFull(periodNanos);
      periodNanos *= 2;
    } else {
      stream.clientFull(Long.MAX_VALUE);
    }
  }
}
