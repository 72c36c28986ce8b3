package dev.etcdj.server.observability.history;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.txn.RangeQuery;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.proto.etcdjpb.HistoryEvent;
import dev.etcdj.proto.etcdjpb.HistoryLoss;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.Prefixes;
import dev.etcdj.server.observability.history.DeleteCounter.Deletes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Finds the prefixes that have lost half of their keys, in one request or in a series. Keys that
/// are replaced as fast as they are deleted, as in a queue or a rollout, are no loss.
@OwnedBy("reports")
public final class KeyLosses {
  private static final long MIN_KEYS = 100;

  /// A series ends when its loss has not grown for this long.
  private static final long GAP_NANOS = TimeUnit.SECONDS.toNanos(15);

  /// While this many are open, no other series begins.
  private static final int MAX_SERIES = 512;

  /// Of one call; the largest losses go first.
  private static final int MAX_EVENTS = 8;

  /// Counts the keys under a prefix.
  interface KeyCounts {
    /// @param revision 0 for the newest
    /// @throws EtcdException if the revision is compacted
    long under(ByteString prefix, long revision);
  }

  private static final class Series {
    final long keysBefore;
    final long startNanos;
    Deletes deletes;
    long grownNanos;
    long lost;
    long reported;

    Series(Deletes deletes, long keysBefore, long nanos) {
      this.deletes = deletes;
      this.keysBefore = keysBefore;
      this.startNanos = nanos;
      this.grownNanos = nanos;
    }
  }

  private final DeleteCounter counter;
  private final KeyCounts keys;
  private final LongSupplier nanoClock;
  private final Map<ByteString, Series> open = new HashMap<>();

  KeyLosses(DeleteCounter counter, KeyCounts keys, LongSupplier nanoClock) {
    this.counter = counter;
    this.keys = keys;
    this.nanoClock = nanoClock;
  }

  public static KeyLosses of(
      DeleteCounter counter, Supplier<KvStore> store, LongSupplier nanoClock) {
    return new KeyLosses(
        counter, (prefix, revision) -> count(store.get(), prefix, revision), nanoClock);
  }

  private static long count(KvStore store, ByteString prefix, long revision) {
    if (revision == 0) {
      return store.usage().of(prefix).keys();
    }
    ByteString start = prefix.isEmpty() ? ByteString.copyFrom(new byte[1]) : prefix;
    RangeQuery query = RangeQuery.of(start, Prefixes.rangeEnd(prefix));
    return store.range(query.withRevision(revision).withCountOnly(true)).count();
  }

  /// @param samples whether to report the losses that still grow, too
  List<HistoryEvent.Builder> poll(boolean samples) {
    long now = nanoClock.getAsLong();
    counter.take().forEach((prefix, deletes) -> add(prefix, deletes, now));
    List<HistoryEvent.Builder> events = new ArrayList<>();
    open.forEach(
        (prefix, series) -> {
          boolean isLarge = series.lost >= MIN_KEYS && 2 * series.lost >= series.keysBefore;
          if (isLarge && series.lost > series.reported && (samples || series.grownNanos != now)) {
            series.reported = series.lost;
            if (!isAllInOneChild(prefix, series)) {
              events.add(event(prefix, series, now));
            }
          }
        });
    open.values().removeIf(series -> series.lost == 0 || now - series.grownNanos > GAP_NANOS);
    return events.stream()
        .sorted(Comparator.comparingLong(event -> -event.getLoss().getKeysLost()))
        .limit(MAX_EVENTS)
        .toList();
  }

  private void add(ByteString prefix, Deletes deletes, long now) {
    long left = keys.under(prefix, 0);
    Series series = open.get(prefix);
    if (series != null) {
      series.deletes = series.deletes.plus(deletes);
    } else if (left + deletes.keys() >= MIN_KEYS && open.size() < MAX_SERIES) {
      series = new Series(deletes, keysBefore(prefix, deletes, left), now);
      open.put(prefix, series);
    } else {
      return;
    }
    long lost = Math.min(series.deletes.keys(), series.keysBefore - left);
    if (lost > series.lost) {
      series.lost = lost;
      series.grownNanos = now;
    }
  }

  private long keysBefore(ByteString prefix, Deletes deletes, long left) {
    try {
      return keys.under(prefix, deletes.firstRevision() - 1);
    } catch (EtcdException compacted) {
      return left + deletes.keys();
    }
  }

  private boolean isAllInOneChild(ByteString prefix, Series series) {
    return open.entrySet().stream()
        .anyMatch(
            other ->
                other.getKey().size() > prefix.size()
                    && other.getKey().startsWith(prefix)
                    && other.getValue().lost >= series.lost);
  }

  private static HistoryEvent.Builder event(ByteString prefix, Series series, long now) {
    Deletes deletes = series.deletes;
    // A client that deleted a few keys at the same time is not the cause.
    boolean knowsClient = deletes.lead() >= deletes.keys() / 10;
    return HistoryRecorder.event(HistoryEvent.Kind.KEYS_LOST)
        .setDetail(knowsClient ? deletes.client() : "")
        .setLoss(
            HistoryLoss.newBuilder()
                .setPrefix(prefix)
                .setKeysBefore(series.keysBefore)
                .setKeysLost(series.lost)
                .setFirstRevision(deletes.firstRevision())
                .setLastRevision(deletes.lastRevision())
                .setAgeMillis(TimeUnit.NANOSECONDS.toMillis(now - series.startNanos))
                .setByLease(2 * deletes.leased() > deletes.keys()));
  }
}
