package dev.etcdj.server.observability.history;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.etcdjpb.HistoryEvent;
import dev.etcdj.proto.etcdjpb.HistoryEvent.Kind;
import dev.etcdj.proto.etcdjpb.HistoryPeriod;
import dev.etcdj.proto.etcdjpb.HistoryReading;
import dev.etcdj.proto.etcdjpb.HistoryReadings;
import dev.etcdj.proto.etcdjpb.HistoryResponse;
import dev.etcdj.proto.etcdjpb.HistorySample;
import dev.etcdj.proto.etcdjpb.TopResponse;
import dev.etcdj.wal.FaultyFileStore;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: the history is bounded, survives crashes and wrong clocks, and keeps recording
/// whatever its disk does. Method: virtual clocks and a disk in memory. A restart without `stop` is
/// a crash.
class HistoryRecorderTest {
  private static final Path FILE = Path.of("/data/member/history");
  private static final long YEAR_MILLIS = Duration.ofDays(365).toMillis();

  private final FaultyFileStore files = new FaultyFileStore();
  private Executor writer = Runnable::run;
  private long nanos;
  private long wallMillis = 1_800_000_000_000L;
  private long memberId = 2;
  private int eventsPerTick;
  private int names = 1;
  private int series;
  private HistoryRecorder recorder;

  private final class Load implements HistoryRecorder.Source {
    @Override
    public List<HistoryEvent.Builder> changes(boolean samples) {
      return Collections.nCopies(
          eventsPerTick,
          HistoryRecorder.event(Kind.PEER_LOST)
              .setDetail("n".repeat(100) + "\ud800".repeat(5_000)));
    }

    @Override
    public HistorySample.Builder sample(HistoryPeriod.Builder ranked) {
      TopResponse.Builder top = ranked.addRankingsBuilder().getTopBuilder();
      top.getTotalBuilder().setRequestBytes(names);
      for (int i = 0; i < names; i++) {
        top.addEntriesBuilder().setName(copyFromUtf8("client-" + i)).setExample("e".repeat(i * 20));
      }
      HistorySample.Builder sample = HistorySample.newBuilder().setRequests(7);
      new Random(nanos)
          .longs(series)
          .forEach(name -> sample.getReadingBuilder().putMetrics("m" + name, 1));
      return sample;
    }
  }

  @BeforeEach
  void createDirectory() {
    files.createDirectories(FILE.getParent());
  }

  private void start() {
    HistoryRing ring =
        new HistoryRing(new HistoryFile(files, FILE, 1, memberId), task -> writer.execute(task));
    recorder =
        new HistoryRecorder(ring, new Load(), () -> nanos, () -> Instant.ofEpochMilli(wallMillis));
    recorder.tick();
  }

  private void pass(int seconds) {
    nanos += TimeUnit.SECONDS.toNanos(seconds);
    wallMillis += TimeUnit.SECONDS.toMillis(seconds);
  }

  private void run(int seconds) {
    for (int i = 0; i < seconds; i += 10) {
      pass(10);
      recorder.tick();
    }
  }

  private long samples() {
    return recorder.report().getPeriodsList().stream()
        .mapToLong(HistoryPeriod::getSamplesCount)
        .sum();
  }

  /// Each event with its age in seconds.
  private String events() {
    HistoryResponse history = recorder.report();
    return history.getPeriodsList().stream()
        .flatMap(period -> period.getEventsList().stream())
        .map(
            event ->
                event.getKind() + " " + (history.getNowMillis() - event.getTimeMillis()) / 1_000)
        .collect(Collectors.joining(", "));
  }

  private TopResponse firstRanking() {
    return recorder.report().getPeriods(0).getRankings(0).getTop();
  }

  @Test
  void aCrashIsToldFromAShutdown() {
    start();
    run(100);
    pass(30);
    start();
    run(20);
    recorder.stop("");
    run(10);
    start();
    assertEquals("STARTED 160, CRASHED 60, STARTED 30, STOPPED 10, STARTED 0", events());
    assertEquals(13, samples());
  }

  @Test
  void aFloodKeepsAnHourWithinTheLimits() throws Exception {
    names = 40;
    eventsPerTick = 6;
    start();
    run(6_000);
    start();
    HistoryResponse history = recorder.report();
    assertEquals(HistoryFile.SLOTS, history.getPeriodsCount());
    assertTrue(samples() > 360);
    assertTrue(history.getPeriods(0).getDroppedEvents() > 0);
    assertTrue(firstRanking().getEntriesCount() < names);
    assertEquals("client-0", firstRanking().getEntries(0).getName().toStringUtf8());
    assertTrue(history.getSerializedSize() <= 3 << 19);
    assertTrue(files.contents(FILE).length <= 3 << 19);
  }

  @Test
  void aPeriodKeepsTheNewestReadingsThatFit() throws Exception {
    series = 300;
    start();
    run(40);
    start();
    run(10);
    HistoryPeriod period = recorder.report().getPeriods(0);
    HistoryReadings kept =
        HistoryReadings.parseFrom(new GZIPInputStream(period.getReadings().newInput()));
    assertEquals(
        period.getSamplesList().subList(3, 5).stream().map(HistorySample::getTimeMillis).toList(),
        kept.getReadingsList().stream().map(HistoryReading::getTimeMillis).toList());
    series = 3_000;
    run(10);
    assertEquals(6, samples());
  }

  @Test
  void aCrashLoopKeepsItsCause() {
    names = 3;
    start();
    run(10);
    names = 1;
    for (int i = 0; i < 2 * HistoryFile.SLOTS; i++) {
      start();
      run(10);
    }
    assertEquals(3, firstRanking().getEntriesCount());
  }

  @Test
  void aPauseKeepsTheRankingsFromBeforeIt() {
    start();
    run(10);
    names = 0;
    pass(600);
    assertEquals(1, firstRanking().getEntriesCount());
  }

  @Test
  void stepsOfTheWallClockKeepTheOrder() {
    start();
    wallMillis += YEAR_MILLIS;
    run(60);
    pass(5);
    start();
    assertEquals("STARTED 65, CRASHED 5, STARTED 0", events());
    run(60);
    wallMillis -= YEAR_MILLIS;
    start();
    assertEquals("STARTED 125, CRASHED 65, STARTED 60, CRASHED 0, STARTED 0", events());
    wallMillis += YEAR_MILLIS;
    start();
    assertEquals(12, samples());
  }

  @Test
  void damageCostsOnlyItsSlot() throws Exception {
    start();
    run(100);
    byte[] whole = files.contents(FILE);
    for (int at = HistoryFile.SLOT_BYTES; at < whole.length; at++) {
      byte[] flipped = whole.clone();
      flipped[at] ^= (byte) 0x80;
      for (byte[] damaged : List.of(flipped, Arrays.copyOf(whole, at))) {
        files.damage(FILE, damaged);
        start();
        assertEquals(5, samples(), "at byte " + at);
      }
    }
  }

  @Test
  void theFileOfAnotherMemberIsReplaced() throws Exception {
    start();
    run(200);
    memberId = 3;
    start();
    assertEquals("STARTED 0", events());
    assertTrue(files.contents(FILE).length < HistoryFile.SLOT_BYTES);
  }

  @Test
  void aFullDiskIsLeftAloneAndCaughtUpLater() {
    files.leaveFree(1 << 20);
    start();
    run(200);
    assertEquals(20, samples());
    assertFalse(files.exists(FILE));
    assertTrue(recorder.report().getFileError().contains("16 MiB"));
    files.leaveFree(1 << 30);
    run(10);
    assertEquals("", recorder.report().getFileError());
    start();
    assertEquals(21, samples());
  }

  @Test
  void aStalledDiskQueuesOneTask() {
    start();
    List<Runnable> queued = new ArrayList<>();
    writer = queued::add;
    run(200);
    assertEquals(20, samples());
    assertEquals(1, queued.size());
    assertEquals("the disk has not finished a write", recorder.report().getFileError());
    queued.getFirst().run();
    writer = Runnable::run;
    start();
    assertEquals(20, samples());
  }

  @Test
  void aWipedDirectoryIsNotCreatedAgain() throws Exception {
    start();
    files.delete(FILE);
    files.delete(FILE.getParent());
    run(20);
    assertEquals(2, samples());
    assertFalse(files.exists(FILE.getParent()));
  }

  /// `testing/kit/formats/make-release` made the fixture.
  @Test
  void theFileOfRelease030StillOpens() throws Exception {
    start();
    try (InputStream fixture = getClass().getResourceAsStream("0.3.0.history")) {
      files.damage(FILE, fixture.readAllBytes());
    }
    HistoryPeriod period =
        new HistoryFile(files, FILE, 0xcdf818194e3a8c32L, 0x8e9e05c52164694dL)
            .read()
            .getFirst()
            .parse();
    assertTrue(period.getEvents(0).getDetail().startsWith("0.3.0"));
    assertEquals(Kind.STOPPED, period.getEventsList().getLast().getKind());
    assertEquals(7, period.getSamplesList().getLast().getRevision());
  }

  /// The fixture is the file of a member with the default settings. It took three puts of
  /// `/fixture/key`, was killed, started again, and was shut down.
  @Test
  void format1StillOpens() throws Exception {
    start();
    try (InputStream fixture = getClass().getResourceAsStream("format-1.history")) {
      files.damage(FILE, fixture.readAllBytes());
    }
    HistoryPeriod period =
        new HistoryFile(files, FILE, 0xcdf818194e3a8c32L, 0x8e9e05c52164694dL)
            .read()
            .getFirst()
            .parse();
    assertEquals(
        List.of(
            Kind.STARTED,
            Kind.LEADER_ELECTED,
            Kind.CRASHED,
            Kind.STARTED,
            Kind.LEADER_ELECTED,
            Kind.STOPPED),
        period.getEventsList().stream().map(HistoryEvent::getKind).toList());
    assertEquals(3, period.getSamples(0).getWrites().getCount());
    assertEquals(
        "/fixture/key",
        period.getRankingsList().getLast().getTop().getEntries(0).getName().toStringUtf8());
  }
}
