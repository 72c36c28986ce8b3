package dev.etcdj.etcdctl.history;

import dev.etcdj.proto.etcdjpb.HistoryEvent;
import dev.etcdj.proto.etcdjpb.HistoryPeriod;
import dev.etcdj.proto.etcdjpb.HistoryRanking;
import dev.etcdj.proto.etcdjpb.HistoryReading;
import dev.etcdj.proto.etcdjpb.HistoryReadings;
import dev.etcdj.proto.etcdjpb.HistoryResponse;
import dev.etcdj.proto.etcdjpb.HistorySample;
import dev.etcdj.proto.etcdjpb.TopEntry;
import dev.etcdj.proto.etcdjpb.TopRequest.Group;
import dev.etcdj.proto.etcdjpb.TopRequest.Order;
import dev.etcdj.proto.etcdjpb.TopResponse;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.GZIPInputStream;

/// What one member has recorded. All times are milliseconds since 1970 by this machine's clock, so
/// the histories of members whose clocks differ can be compared.
///
/// @param periods all that the member keeps, the oldest first
/// @param fromMillis the start of the time that was asked for
public record MemberHistory(long id, String name, List<HistoryPeriod> periods, long fromMillis) {
  /// @param received when the response arrived
  static MemberHistory of(String name, HistoryResponse response, Instant received, Instant from) {
    long shift = received.toEpochMilli() - response.getNowMillis();
    List<HistoryPeriod> periods = new ArrayList<>();
    for (HistoryPeriod stored : response.getPeriodsList()) {
      HistoryPeriod.Builder period =
          stored.toBuilder()
              .setStartMillis(stored.getStartMillis() + shift)
              .setEndMillis(stored.getEndMillis() + shift)
              .setRankedMillis(stored.getRankedMillis() + shift);
      unpackReadings(period);
      period.getSamplesBuilderList().forEach(one -> one.setTimeMillis(one.getTimeMillis() + shift));
      period.getEventsBuilderList().forEach(one -> one.setTimeMillis(one.getTimeMillis() + shift));
      periods.add(period.build());
    }
    return new MemberHistory(
        response.getHeader().getMemberId(), name, periods, from.toEpochMilli());
  }

  private static void unpackReadings(HistoryPeriod.Builder period) {
    try (InputStream in = new GZIPInputStream(period.getReadings().newInput())) {
      for (HistoryReading reading : HistoryReadings.parseFrom(in).getReadingsList()) {
        period.getSamplesBuilderList().stream()
            .filter(sample -> sample.getTimeMillis() == reading.getTimeMillis())
            .forEach(sample -> sample.setReading(reading));
      }
    } catch (IOException _) {
      // The period has no readings, so the rules get only the figures of its samples.
    }
    period.clearReadings();
  }

  /// Returns the samples of the running process, with the latest rankings of the load that goes on.
  public static HistoryPeriod currentTraffic(List<HistoryPeriod> periods) {
    long started =
        periods.stream()
            .flatMap(period -> period.getEventsList().stream())
            .filter(event -> event.getKind() == HistoryEvent.Kind.STARTED)
            .mapToLong(HistoryEvent::getTimeMillis)
            .max()
            .orElse(Long.MIN_VALUE);
    HistoryPeriod.Builder traffic = HistoryPeriod.newBuilder();
    for (HistoryPeriod period : periods) {
      period.getSamplesList().stream()
          .filter(sample -> sample.getTimeMillis() > started)
          .forEach(traffic::addSamples);
      if (period.getRankingsCount() > 0 && period.getRankedMillis() > started) {
        traffic.clearRankings().addAllRankings(period.getRankingsList());
        traffic.clearUsage().addAllUsage(period.getUsageList());
      }
    }
    for (HistoryRanking.Builder ranking : traffic.getRankingsBuilderList()) {
      // A steady load has at least a twelfth of its requests in the recent part of a ranking.
      List<TopEntry> ongoing =
          ranking.getTop().getEntriesList().stream()
              .filter(
                  entry -> entry.getRecentRequests() * 24 > entry.getReads() + entry.getWrites())
              .toList();
      ranking.getTopBuilder().clearEntries().addAllEntries(ongoing);
    }
    return traffic.build();
  }

  /// Returns the samples of the time that was asked for, the oldest first.
  public List<HistorySample> samples() {
    return periods.stream()
        .flatMap(period -> period.getSamplesList().stream())
        .filter(sample -> sample.getTimeMillis() >= fromMillis)
        .toList();
  }

  /// Returns all events, the oldest first. Trouble may have begun before the time that was asked
  /// for.
  public List<HistoryEvent> events() {
    return periods.stream().flatMap(period -> period.getEventsList().stream()).toList();
  }

  /// Returns the first period whose rankings cover the time.
  Optional<HistoryPeriod> rankedAt(long millis) {
    return periods.stream()
        .filter(period -> period.getRankingsCount() > 0)
        .filter(period -> rankedFrom(period) <= millis && millis <= period.getRankedMillis())
        .findFirst();
  }

  private static long rankedFrom(HistoryPeriod period) {
    return period.getRankedMillis() - top(period, Group.CLIENT, Order.BYTES).getWindowMillis();
  }

  /// Returns an empty ranking if the period has none.
  public static TopResponse top(HistoryPeriod period, Group group, Order order) {
    return period.getRankingsList().stream()
        .filter(ranking -> ranking.getGroup() == group && ranking.getOrder() == order)
        .map(HistoryRanking::getTop)
        .findFirst()
        .orElse(TopResponse.getDefaultInstance());
  }
}
