package dev.etcdj.simulation.overload;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.watch.UnsentEvents;
import dev.etcdj.server.admission.WatchBacklog;
import dev.etcdj.simulation.world.Timeline;
import java.util.ArrayDeque;
import java.util.Queue;

/// One stream with watchers of one prefix. It sends in turns, and each turn fills its client's
/// socket until the client has read it.
final class Watchers implements UnsentEvents {
  private static final long EVENT_NANOS = 2_000;
  private static final long EVENT_NANOS_PER_BYTE = 3;
  private static final long TURN_NANOS = ModelMember.SLICE_NANOS;

  private record Event(long revision, int bytes, long appliedNanos) {}

  private final Timeline time;
  private final ModelMember member;
  private final ModelMember.Worker loop;
  private final ByteString prefix;
  private final ByteString rangeEnd;
  private final int count;
  private final long readNanosPerByte;
  private final WatchBacklog.Stream stream;
  private final Queue<Event> unsent = new ArrayDeque<>();

  /// How many of the watchers have got the first event.
  private int served;

  private boolean sending;

  /// The longest time from the apply of an event until all watchers had it.
  long maxLagNanos;

  /// @param prefix ends with a slash
  /// @param readNanosPerByte 0 for a client that always has room
  Watchers(Timeline time, ModelMember member, String prefix, int count, long readNanosPerByte) {
    this.time = time;
    this.member = member;
    this.loop = member.nextLoop();
    this.prefix = ByteString.copyFromUtf8(prefix);
    this.rangeEnd = ByteString.copyFromUtf8(prefix.substring(0, prefix.length() - 1) + "0");
    this.count = count;
    this.readNanosPerByte = readNanosPerByte;
    this.stream = member.admission.watchBacklog().open(this);
    member.watchers.add(this);
  }

  void committed(long revision, ByteString key, int bytes) {
    if (key.startsWith(prefix)) {
      unsent.add(new Event(revision, bytes, time.now()));
      if (!sending) {
        member.admission.watchBacklog().wake();
        nextTurn();
      }
    }
  }

  private void nextTurn() {
    stream.clientReady();
    sending = !unsent.isEmpty();
    long nanos = 0;
    long bytes = 0;
    int messages = 0;
    int skipped = served;
    for (var events = unsent.iterator(); events.hasNext() && nanos < TURN_NANOS; skipped = 0) {
      Event event = events.next();
      long each = member.loopSlowdown * (EVENT_NANOS + event.bytes() * EVENT_NANOS_PER_BYTE);
      int some = (int) Math.min(count - skipped, Math.ceilDiv(TURN_NANOS - nanos, each));
      nanos += some * each;
      bytes += (long) some * event.bytes();
      messages += some;
    }
    if (sending) {
      int sentMessages = messages;
      long readNanos = bytes * readNanosPerByte;
      loop.run(nanos, () -> sent(sentMessages, readNanos));
    }
  }

  private void sent(int messages, long readNanos) {
    for (served += messages; served >= count; served -= count) {
      maxLagNanos = Math.max(maxLagNanos, time.now() - unsent.remove().appliedNanos());
    }
    if (readNanos == 0) {
      nextTurn();
    } else {
      stream.clientFull(Long.MAX_VALUE);
      time.after(readNanos, this::nextTurn);
    }
  }

  /// Includes the event that has waited the longest and is still not sent.
  long lagNanos() {
    return Math.max(maxLagNanos, hasUnsent() ? time.now() - unsent.element().appliedNanos() : 0);
  }

  @Override
  public boolean hasUnsent() {
    return !unsent.isEmpty();
  }

  @Override
  public void forEachBehind(Visitor visitor) {
    for (int i = unsent.size() > 1 ? 0 : served; i < count && hasUnsent(); i++) {
      visitor.behind(prefix, rangeEnd, unsent.element().revision(), true);
    }
  }
}
