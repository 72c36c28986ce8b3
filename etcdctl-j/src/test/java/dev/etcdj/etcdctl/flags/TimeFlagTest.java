package dev.etcdj.etcdctl.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.etcdctl.console.Failure;
import java.time.Instant;
import java.time.ZoneId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: `--time` reads what GNU `date` prints, and never guesses a zone.
class TimeFlagTest {
  private static final Instant NOW = Instant.parse("2026-01-02T16:34:05Z");
  private static final ZoneId UTC = ZoneId.of("UTC");

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-01-02T15:04:05Z",
        "2026-01-02T17:04:05+02:00",
        "2026-01-02T15:04:05,000000000+00:00",
        "2026-01-02 15:04:05+00:00",
        "2026-01-02 10:04:05.000 -0500",
        "2026-01-02 15:04:05 UTC",
        "Fri Jan  2 15:04:05 UTC 2026",
        "Fri Jan  2 16:04:05 CET 2026",
        "Fri Jan  2 18:04:05 +03 2026",
        "Fri Jan  2 03:04:05 PM UTC 2026",
        "Fri 02 Jan 2026 07:04:05 AM PST",
        "Fri  2 Jan 15:04:05 GMT 2026",
        "Fri, 02 Jan 2026 15:04:05 +0000",
        "1767366245",
        "@1767366245.0",
        "90m",
        "1.5h",
        "15:04:05",
        "15:04:05Z",
        "5:04:05 -10:00",
        "1h30m ago",
        "90 minutes ago",
        "1 hour 30 mins",
        "0.0625d",
        "5400000ms",
        "-5400s"
      })
  void allSpellingsGiveTheSameTime(String value) {
    assertEquals(Instant.parse("2026-01-02T15:04:05Z"), TimeFlag.parse("--time", value, NOW, UTC));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "''                           | must be",
        "10                           | must be",
        "10y                          | must be",
        "2026-01-02                   | must be",
        "2026-02-30T15:04:05Z         | must be",
        "Sat Jan  2 15:04:05 UTC 2026 | must be",
        "2026-01-02T15:04:05+25:00    | must be",
        "2026-01-02 15:04:05          | has no zone",
        "Fri Jan  2 03:04:05 PM 2026  | has no zone",
        "Fri Jan  2 15:04:05 CST 2026 | several meanings"
      })
  void anUnclearValueIsRefused(String value, String why) {
    Failure failure = assertThrows(Failure.class, () -> TimeFlag.parse("--time", value, NOW, UTC));
    assertTrue(failure.text().contains(why), failure.text());
  }

  @Test
  void aTimeOfDayIsItsLatestOccurrenceInTheMachinesZone() {
    ZoneId berlin = ZoneId.of("Europe/Berlin");
    assertEquals(
        Instant.parse("2026-01-02T04:53:00Z"), TimeFlag.parse("--time", "05:53", NOW, berlin));
    assertEquals(
        Instant.parse("2026-01-01T22:59:00Z"), TimeFlag.parse("--time", "23:59", NOW, berlin));
    assertThrows(
        Failure.class,
        () -> TimeFlag.parse("--time", "2:30", Instant.parse("2026-10-25T08:00:00Z"), berlin));
    assertThrows(Failure.class, () -> TimeFlag.parse("--time", "24:30", NOW, berlin));
  }

  @Test
  void theMachinesZoneDecidesWhatItsAbbreviationMeans() {
    String printed = "Fri Jan  2 15:04:05 CST 2026";
    assertEquals(
        Instant.parse("2026-01-02T21:04:05Z"),
        TimeFlag.parse("--time", printed, NOW, ZoneId.of("America/Chicago")));
    assertEquals(
        Instant.parse("2026-01-02T07:04:05Z"),
        TimeFlag.parse("--time", printed, NOW, ZoneId.of("Asia/Shanghai")));
  }
}
