package dev.etcdj.server.admission;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.watch.UnsentEvents;
import dev.etcdj.proto.check.OwnedBy;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Finds the watchers that wait for this member and not for their clients, and reports them as
/// [Backlog]s.
///
/// It samples the watch streams while they have events. The *lag* of a stream rises while events
/// wait and its client has room, and falls at any other time. So it grows only if the member is the
/// slower side, and a client that did not read for a minute gives the member a minute to catch up.
///
/// Streams call from their event loops. Samples run on the timers' thread.
public final class WatchBacklog {
  /// The time between two samples.
  public static final long SAMPLE_NANOS = 20_000_000L;

  /// A sample that visits thousands of streams or watchers makes the next one wait longer.
  private static final long NANOS_PER_VISIT = 1_000;

  /// Each late prefix is hashed and merged, which takes much longer than a visit.
  private static final int VISITS_PER_PREFIX = 4;

  /// The watchers of a stream are reported while its lag is at least this.
  static final long MIN_LAG_NANOS = 50_000_000L;

  /// The lag stops here, so that it soon falls when the client stops reading.
  static final long MAX_LAG_NANOS = 4 * MIN_LAG_NANOS;

  /// A backlog, and when watchers of its prefix were last seen to be late.
  private record Seen(Backlog backlog, long atNanos) {
    /// Each report is a request to every member. A few watchers do not raise the cost of a write,
    /// so their reports end sooner.
    boolean isOver(long now) {
      boolean few = backlog.watchers() <= Window.EVENT_DISCOUNT;
      return now - atNanos > (few ? MIN_LAG_NANOS : Window.BACKLOG_NANOS);
    }
  }

  private final LongSupplier revision;
  private final Admission.Clock clock;
  private final Consumer<List<Backlog>> reports;
  private final Set<Stream> streams = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean scheduled = new AtomicBoolean();

  /// A prefix is reported for a while after its watchers have caught up. Otherwise the window
  /// would forget what its writes cost, and admit a burst that causes the next backlog.
  @OwnedBy("timers")
  private Map<ByteString, Seen> known = new LinkedHashMap<>();

  @OwnedBy("timers")
  private long visits;

  /// The first revision that was not committed at the last sample.
  @OwnedBy("timers")
  private long sampledNext;

  /// @param revision the latest one that watchers can be sent
  /// @param reports gets all backlogs at each sample, and an empty list once after the last has
  ///     ended
  public WatchBacklog(
      LongSupplier revision, Admission.Clock clock, Consumer<List<Backlog>> reports) {
    this.revision = revision;
    this.clock = clock;
    this.reports = reports;
  }

  /// The time in which a client had no room: `beforeNanos`, and `forNanos` more from `sinceNanos`.
  private record Full(long beforeNanos, long sinceNanos, long forNanos) {
    long totalNanos(long now) {
      return beforeNanos + Math.clamp(now - sinceNanos, 0, forNanos);
    }
  }

  /// One watch stream.
  public final class Stream {
    private final UnsentEvents events;

    /// Written by the stream's event loop, read by the samples.
    private volatile Full full = new Full(0, 0, 0);

    // The state at the last sample.
    private boolean waited;
    private long sampledNanos;
    private long fullNanos;
    private long lagNanos;

    private Stream(UnsentEvents events) {
      this.events = events;
    }

    /// The client has no room for a message.
    ///
    /// @param forNanos how long that holds, unless [#clientReady] is called before
    public void clientFull(long forNanos) {
      long now = clock.nanos().getAsLong();
      full = new Full(full.totalNanos(now), now, forNanos);
    }

    /// The client has room.
    public void clientReady() {
      if (full.forNanos() > 0) {
        clientFull(0);
      }
    }

    /// For how long the client has had no room; 0 if it has. Any thread.
    public long fullForNanos() {
      Full last = full;
      long nanos = clock.nanos().getAsLong() - last.sinceNanos();
      return last.forNanos() > 0 && nanos <= last.forNanos() ? nanos : 0;
    }

    public void close() {
      streams.remove(this);
    }

    /// @return whether the next sample may find the stream late
    private boolean sample(long now) {
      boolean waits = events.hasUnsent();
      long elapsed = now - sampledNanos;
      long fullTotal = full.totalNanos(now);
      long fullSince = fullTotal - fullNanos;
      if (!waits) {
        lagNanos = Math.max(0, lagNanos - elapsed);
      } else if (waited) {
        lagNanos = Math.min(lagNanos + elapsed - 2 * fullSince, MAX_LAG_NANOS);
      } else if (fullSince == 0) {
        lagNanos = Math.min(lagNanos + SAMPLE_NANOS, MAX_LAG_NANOS);
      }
      waited = waits;
      sampledNanos = now;
      fullNanos = fullTotal;
      return waits && lagNanos >= 0;
    }
  }

  /// Begins to sample a stream.
  public Stream open(UnsentEvents events) {
    Stream stream = new Stream(events);
    streams.add(stream);
    return stream;
  }

  /// A stream has new events, so samples are needed. Cheap; any thread.
  public void wake() {
    sampleAfter(SAMPLE_NANOS);
  }

  /// Samples the streams that cause no [#wake]. Every [Admission#SWEEP_NANOS].
  public void sweep() {
    if (!scheduled.get()) {
      sample();
    }
  }

  private void sampleAfter(long delayNanos) {
    if (!scheduled.get() && scheduled.compareAndSet(false, true)) {
      clock
          .scheduler()
          .after(
              delayNanos,
              () -> {
                scheduled.set(false);
                sample();
              });
    }
  }

  private void sample() {
    long now = clock.nanos().getAsLong();
    // Before the streams: what they have sent is then true of all revisions up to this one.
    long next = revision.getAsLong() + 1;
    Map<ByteString, Backlog> late = new HashMap<>();
    boolean again = false;
    visits = 0;
    for (Stream stream : streams) {
      visits++;
      again |= stream.sample(now);
      if (stream.waited && stream.lagNanos >= MIN_LAG_NANOS) {
        collect(stream.events, late);
      }
    }
    // A busy stream may have a new event at every sample although it sends each one at once.
    late.values().removeIf(backlog -> backlog.revision() >= sampledNext);
    sampledNext = next;
    visits += (long) VISITS_PER_PREFIX * late.size();
    if (!late.isEmpty() || !known.isEmpty()) {
      remember(late, next, now);
      reports.accept(known.values().stream().map(Seen::backlog).toList());
    }
    if (again || !known.isEmpty()) {
      sampleAfter(SAMPLE_NANOS + visits * NANOS_PER_VISIT);
    }
  }

  /// A watcher that has asked for old revisions does not count until it has caught up.
  private void collect(UnsentEvents events, Map<ByteString, Backlog> late) {
    events.forEachBehind(
        (key, rangeEnd, from, following) -> {
          visits++;
          if (following) {
            ByteString prefix = prefixOf(key, rangeEnd);
            Backlog others = late.get(prefix);
            Backlog all = new Backlog(prefix, from, others == null ? 1 : others.watchers() + 1);
            late.put(prefix, others == null ? all : all.merge(others));
          }
        });
  }

  private void remember(Map<ByteString, Backlog> late, long next, long now) {
    known.values().removeIf(seen -> seen.isOver(now));
    known.replaceAll(
        (prefix, seen) ->
            new Seen(new Backlog(prefix, next, seen.backlog().watchers()), seen.atNanos()));
    late.forEach((prefix, backlog) -> known.merge(prefix, new Seen(backlog, now), this::merge));
    if (known.size() > Backlog.MAX_PER_MEMBER) {
      // Shorter prefixes stand for several.
      int length = Flow.MAX_PREFIX_BYTES / 2;
      while (!fitInReport(length)) {
        length /= 2;
      }
      Map<ByteString, Seen> fewer = new LinkedHashMap<>();
      for (Seen seen : known.values()) {
        Backlog backlog = seen.backlog();
        ByteString prefix = cut(backlog.prefix(), length);
        Backlog wider = new Backlog(prefix, backlog.revision(), backlog.watchers());
        fewer.merge(prefix, new Seen(wider, seen.atNanos()), this::merge);
      }
      known = fewer;
    }
  }

  /// Whether the known prefixes are few enough at this length. It stops at the first one too many.
  private boolean fitInReport(int length) {
    Set<ByteString> distinct = new HashSet<>();
    for (ByteString prefix : known.keySet()) {
      if (distinct.add(cut(prefix, length)) && distinct.size() > Backlog.MAX_PER_MEMBER) {
        return false;
      }
    }
    return true;
  }

  private Seen merge(Seen one, Seen other) {
    return new Seen(one.backlog().merge(other.backlog()), Math.max(one.atNanos(), other.atNanos()));
  }

  /// The bytes with which every key of a range begins.
  static ByteString prefixOf(ByteString key, ByteString rangeEnd) {
    if (rangeEnd.isEmpty()) {
      return cut(key, Flow.MAX_PREFIX_BYTES);
    }
    int most = Math.min(Math.min(key.size(), rangeEnd.size()), Flow.MAX_PREFIX_BYTES);
    int same = 0;
    while (same < most && key.byteAt(same) == rangeEnd.byteAt(same)) {
      same++;
    }
    // The range of a prefix ends at the prefix with its last byte increased.
    boolean endsAtNext =
        same < most
            && same == rangeEnd.size() - 1
            && (key.byteAt(same) & 0xff) + 1 == (rangeEnd.byteAt(same) & 0xff);
    return cut(key, endsAtNext ? same + 1 : same);
  }

  private static ByteString cut(ByteString bytes, int length) {
    return bytes.size() <= length ? bytes : bytes.substring(0, length);
  }
}
