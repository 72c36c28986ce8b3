package dev.etcdj.mvcc.watch;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import org.jspecify.annotations.Nullable;

/// What other threads hand to a stream, and how they wake it. Thread-safe and without locks.
///
/// Bounded: it holds the marks of each synced watcher once, one piece of granted history, and one
/// tick.
final class StreamInbox {
  private static final VarHandle PUSHED;
  private static final VarHandle ARMED;
  private static final VarHandle GRANTED;

  static {
    try {
      var lookup = MethodHandles.lookup();
      PUSHED = lookup.findVarHandle(StreamInbox.class, "pushed", Marks.class);
      ARMED = lookup.findVarHandle(StreamInbox.class, "armed", boolean.class);
      GRANTED = lookup.findVarHandle(StreamInbox.class, "granted", HistoryGrant.class);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  private final Runnable wake;

  /// A stack of marks, linked through themselves: the marker pushes, the stream takes them all.
  private volatile @Nullable Marks pushed;

  /// Written by watch-sync, taken by the stream.
  private volatile @Nullable HistoryGrant granted;

  /// Set by watch-sync, cleared by the stream.
  private volatile boolean ticked;

  /// Whether the stream waits to be woken. Set by the stream; whoever clears it wakes the stream.
  private volatile boolean armed;

  /// Set by the stream, read by watch-sync.
  private volatile boolean closed;

  /// See [WatchStream#readHistoryAs]. Set by the stream, read by watch-sync.
  volatile Object historyGroup = "";

  StreamInbox(Runnable wake) {
    this.wake = wake;
  }

  // Other threads

  /// Hands marks over; [#signal] follows once their revision may be sent.
  void push(Marks marks) {
    Marks head;
    do {
      head = pushed;
      marks.link = head;
    } while (!PUSHED.compareAndSet(this, head, marks));
  }

  /// The history that the stream asked for is at hand.
  void grant(HistoryGrant grant) {
    granted = grant;
    signal();
  }

  /// Progress notifications are due.
  void tick() {
    ticked = true;
    signal();
  }

  /// Wakes the stream if it waits: once until it waits again.
  void signal() {
    if (armed && ARMED.compareAndSet(this, true, false)) {
      wake.run();
    }
  }

  boolean isClosed() {
    return closed;
  }

  // The stream

  /// The marks pushed since the last call, newest first.
  @Nullable Marks takeMarks() {
    return pushed == null ? null : (Marks) PUSHED.getAndSet(this, (Marks) null);
  }

  @Nullable HistoryGrant takeGrant() {
    return granted == null ? null : (HistoryGrant) GRANTED.getAndSet(this, (HistoryGrant) null);
  }

  boolean takeTick() {
    if (!ticked) {
      return false;
    }
    ticked = false;
    return true;
  }

  /// From now on the stream wants to be woken. It must look at everything once more afterwards,
  /// since what came before did not wake it.
  void arm() {
    armed = true;
  }

  /// The stream is awake.
  void disarm() {
    if (armed) {
      armed = false;
    }
  }

  /// The stream found something after [#arm].
  ///
  /// @return false if somebody else has woken it already
  boolean tryDisarm() {
    return ARMED.compareAndSet(this, true, false);
  }

  boolean hasGrant() {
    return granted != null;
  }

  boolean isEmpty() {
    return pushed == null && granted == null && !ticked;
  }

  /// Nothing is wanted any more.
  void close() {
    closed = true;
    disarm();
  }
}
