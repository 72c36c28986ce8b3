package dev.etcdj.etcdctl.history;

import dev.etcdj.proto.etcdjpb.HistoryEvent;
import dev.etcdj.proto.etcdjpb.HistoryPeriod;
import dev.etcdj.proto.etcdjpb.HistoryRanking;
import dev.etcdj.proto.etcdjpb.HistoryResponse;
import dev.etcdj.proto.etcdjpb.HistorySample;
import dev.etcdj.proto.etcdjpb.TopRequest.Group;
import dev.etcdj.proto.etcdjpb.TopRequest.Order;
import dev.etcdj.proto.etcdjpb.TopResponse;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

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
      period.getSamplesBuilderList().forEach(one -> one.setTimeMillis(one.getTimeMillis() + shift));
      period.getEventsBuilderList().forEach(one -> one.setTimeMillis(one.getTimeMillis() + shift));
      periods.add(period.build());
    }
    return new MemberHistory(
        response.getHeader().getMemberId(), name, periods, from.toEpochMilli());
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

  /// Whether the member has started again since that time, which ends its clients' calls.
  boolean startedAfter(long millis) {
    return events().stream()
        .anyMatch(
            event ->
                event.getKind() == HistoryEvent.Kind.STARTED && event.getTimeMillis() > millis);
  }

  /// Returns the first period whose rankings cover the time.
  Optional<HistoryPeriod> rankedAt(long millis) {
    return periods.stream()
        .filter(period -> period.getRankingsCount() > 0)
        .filter(period -> rankedFrom(period) <= millis && millis <= period.getRankedMillis())
        .findFirst();
  }

  static long rankedFrom(HistoryPeriod period) {
    return period.getRankedMillis() - top(period, Group.CLIENT, Order.BYTES).getWindowMillis();
  }

  /// Returns an empty ranking if the period has none.
  static TopResponse top(HistoryPeriod period, Group group, Order order) {
    return period.getRankingsList().stream()
        .filter(ranking -> ranking.getGroup() == group && ranking.getOrder() == order)
        .map(HistoryRanking::getTop)
        .findFirst()
        .orElse(TopResponse.getDefaultInstance());
  }
}
