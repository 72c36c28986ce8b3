package dev.etcdj.server.observability.history;

import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.etcdjpb.HistoryEvent;
import dev.etcdj.proto.etcdjpb.HistoryEvent.Kind;
import dev.etcdj.proto.etcdjpb.HistoryPeriod;
import dev.etcdj.proto.etcdjpb.HistoryRanking;
import dev.etcdj.proto.etcdjpb.HistoryResponse;
import dev.etcdj.proto.etcdjpb.HistorySample;
import dev.etcdj.proto.etcdjpb.TopEntry;
import dev.etcdj.proto.etcdjpb.TopResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.config.Version;
import dev.etcdj.server.observability.history.HistoryFile.Slot;
import dev.etcdj.server.observability.requests.RequestText;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;

/// Collects samples, events and rankings into periods, and puts these into the [HistoryRing].
///
/// The history's clock follows the monotonic clock. The wall clock only tells how long the member
/// was down, so a step of it never changes the order of what was recorded.
@OwnedBy("reports")
public final class HistoryRecorder {
  public static final long TICK_MILLIS = 1_000;

  /// Tests that wait for many samples of real members lower it, which also shortens the history.
  private final int sampleTicks =
      Math.clamp(Integer.getInteger("etcdj.history.sampleTicks", 10), 1, 10);

  /// The last tick of a sample may come early.
  private final long sampleMillis = sampleTicks * TICK_MILLIS - TICK_MILLIS / 2;

  private final long periodMillis = 5 * sampleMillis;

  /// The least time that a ranking covers.
  private static final long RANKING_MILLIS = 55_000;

  private static final int MAX_EVENT_BYTES = HistoryFile.MAX_PERIOD_BYTES / 4;
  private static final int MAX_DETAIL_CHARS = 200;
  private static final Set<Kind> ENDS = Set.of(Kind.STOPPED, Kind.FAILED, Kind.CRASHED);

  /// What is recorded. The recorder adds the times.
  public interface Source {
    /// Returns the changes since the last call.
    ///
    /// @param samples whether a call of [#sample] follows
    List<HistoryEvent.Builder> changes(boolean samples);

    /// Returns the figures since the last call, and adds the rankings and the usage to `ranked`.
    HistorySample.Builder sample(HistoryPeriod.Builder ranked);
  }

  private final HistoryRing ring;
  private final Source source;
  private final LongSupplier nanoClock;
  private final InstantSource wallClock;
  private final long startNanos;

  private boolean started;
  private boolean stopped;

  /// The history's clock at `startNanos`.
  private long startMillis;

  private long sampledMillis;
  private long sequence;
  private HistoryPeriod.Builder period = HistoryPeriod.newBuilder();

  public HistoryRecorder(
      HistoryRing ring, Source source, LongSupplier nanoClock, InstantSource wallClock) {
    this.ring = ring;
    this.source = source;
    this.nanoClock = nanoClock;
    this.wallClock = wallClock;
    this.startNanos = nanoClock.getAsLong();
  }

  /// Records the changes, and a sample if one is due. Call it every [#TICK_MILLIS].
  public void tick() {
    if (isRecording()) {
      collect(now() - sampledMillis >= sampleMillis);
    }
  }

  /// Records that the process has not run for this long.
  public void paused(long millis) {
    if (isRecording()) {
      add(event(Kind.PAUSED).setNumber(millis), now());
      save(now());
    }
  }

  /// Takes a last sample, and records nothing after it.
  ///
  /// @param failure why the member stops by itself; empty if it was told to
  public void stop(String failure) {
    if (isRecording()) {
      collect(true);
      add(event(failure.isEmpty() ? Kind.STOPPED : Kind.FAILED).setDetail(failure), now());
      save(now());
    }
    stopped = true;
  }

  /// Builds the response of `Inspect.History`, without its header.
  public HistoryResponse report() {
    tick();
    if (!started) {
      throw new EtcdException(
          RpcError.Code.UNAVAILABLE, "etcdserver: the history file is still being read");
    }
    HistoryResponse.Builder response = HistoryResponse.newBuilder().setFileError(ring.error());
    ring.slots().forEach(slot -> response.addPeriods(slot.parse()));
    return response.setNowMillis(now()).build();
  }

  static HistoryEvent.Builder event(Kind kind) {
    return HistoryEvent.newBuilder().setKind(kind);
  }

  private long now() {
    return startMillis + elapsedMillis();
  }

  private long elapsedMillis() {
    return (nanoClock.getAsLong() - startNanos) / 1_000_000;
  }

  private boolean isRecording() {
    if (!ring.isLoaded()) {
      var _ = ring.flush();
    }
    if (!started && !stopped && ring.isLoaded()) {
      start(ring.slots());
    }
    return started && !stopped;
  }

  private void start(List<Slot> stored) {
    started = true;
    startMillis = wallClock.millis() - elapsedMillis();
    if (stored.isEmpty()) {
      period.setStartMillis(startMillis);
    } else {
      resume(stored.getLast());
    }
    sampledMillis = startMillis;
    add(event(Kind.STARTED).setDetail(Version.OWN), startMillis);
    save(now());
  }

  private void resume(Slot slot) {
    HistoryPeriod last = slot.parse();
    List<Kind> kinds = last.getEventsList().stream().map(HistoryEvent::getKind).toList();
    startMillis = last.getEndMillis() + Math.max(1, startMillis - slot.wallMillis());
    sequence = slot.sequence();
    // The starts of a crash loop share periods, or they would push its cause out of the ring.
    if (kinds.contains(Kind.STARTED) && startMillis - last.getStartMillis() < periodMillis) {
      period = last.toBuilder();
    } else {
      beginPeriod(startMillis);
    }
    if (kinds.isEmpty() || !ENDS.contains(kinds.getLast())) {
      add(event(Kind.CRASHED), last.getEndMillis());
    }
  }

  private void beginPeriod(long millis) {
    sequence++;
    period = HistoryPeriod.newBuilder().setStartMillis(millis);
  }

  private void collect(boolean samples) {
    long now = now();
    List<HistoryEvent.Builder> changes = source.changes(samples);
    // After a pause, new rankings would not cover the time of those that they replace.
    if (samples && period.getSamplesCount() > 0 && now - period.getStartMillis() > RANKING_MILLIS) {
      beginPeriod(sampledMillis);
    }
    changes.forEach(change -> add(change, now));
    if (samples) {
      sample(now);
    }
    if (samples || !changes.isEmpty()) {
      save(now);
    }
    if (samples && now - period.getStartMillis() >= periodMillis) {
      beginPeriod(now);
    }
  }

  private void sample(long now) {
    HistoryPeriod.Builder ranked = HistoryPeriod.newBuilder().setRankedMillis(now);
    HistorySample.Builder sample =
        source.sample(ranked).setTimeMillis(now).setDurationMillis(now - sampledMillis);
    if (sample.hasReading()) {
      period.setReadings(
          PackedReadings.append(
              period.getReadings(), sample.getReadingBuilder().setTimeMillis(now).build()));
    }
    period.addSamples(sample.clearReading());
    sampledMillis = now;
    // Of two processes that share a period, the busier one keeps its rankings.
    if (period.getRankedMillis() >= startMillis || rankedBytes(ranked) >= rankedBytes(period)) {
      period.clearRankings().clearUsage().mergeFrom(ranked.build());
    }
  }

  private static long rankedBytes(HistoryPeriod.Builder period) {
    if (period.getRankingsCount() == 0) {
      return 0;
    }
    TopEntry total = period.getRankings(0).getTop().getTotal();
    return total.getRequestBytes() + total.getResponseBytes();
  }

  /// A full period keeps its first events, which show the cause, and its last, which show the end.
  private void add(HistoryEvent.Builder event, long millis) {
    period.addEvents(
        event
            .setTimeMillis(millis)
            .setDetail(RequestText.cut(event.getDetail(), MAX_DETAIL_CHARS)));
    while (period.getEventsList().stream().mapToInt(HistoryEvent::getSerializedSize).sum()
        > MAX_EVENT_BYTES) {
      period.removeEvents(period.getEventsCount() / 2);
      period.setDroppedEvents(period.getDroppedEvents() + 1);
    }
  }

  private void save(long now) {
    period.setEndMillis(now);
    while (period.build().getSerializedSize() > HistoryFile.MAX_PERIOD_BYTES) {
      shrink();
    }
    ring.put(new Slot(sequence, wallClock.millis(), period.build().toByteString()));
    var _ = ring.flush();
  }

  /// Clients choose the names, so a period can exceed its slot. The lowest ranks go first.
  private void shrink() {
    Optional<TopResponse.Builder> longest =
        period.getRankingsBuilderList().stream()
            .map(HistoryRanking.Builder::getTopBuilder)
            .filter(top -> top.getEntriesCount() > 0)
            .max(Comparator.comparingInt(TopResponse.Builder::getEntriesCount));
    if (longest.isPresent()) {
      longest.get().removeEntries(longest.get().getEntriesCount() - 1);
    } else {
      period.removeSamples(0);
    }
  }
}
