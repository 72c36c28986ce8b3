package dev.etcdj.server.observability.traffic;

import static dev.etcdj.proto.text.KeySeparators.parentOf;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.pipeline.CallLifecycle;
import dev.etcdj.core.pipeline.RequestRecord;
import dev.etcdj.proto.etcdjpb.TopRequest;
import dev.etcdj.proto.etcdjpb.TopResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.text.KeySeparators;
import dev.etcdj.server.admission.Flow;
import dev.etcdj.server.admission.RequestClass;
import dev.etcdj.server.observability.requests.RequestText;
import dev.etcdj.server.observability.requests.RequestedRange;
import dev.etcdj.server.observability.traffic.WindowCounts.Amounts;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Counts the requests and bytes of the last minute by client, user, prefix and key. Thread-safe.
///
/// Each event loop has a [RequestSampler]. A request that is not sampled takes no lock and
/// allocates nothing, and a loop has fewer than 2,500 samples a second however busy it is.
public final class Traffic {
  /// The number of rows in a report whose request sets no limit.
  static final int DEFAULT_LIMIT = 20;

  /// A request with this many bytes is always counted: few such requests can be most of the bytes,
  /// and each costs the member far more than its counting.
  private static final int LARGE_BYTES = 16 << 10;

  private static final int TABLES = 6;

  /// One counted request.
  ///
  /// @param method service and method
  /// @param request null if there is none
  record Sample(
      String method, String address, String user, @Nullable MessageLite request, Amounts amounts) {}

  private final long startNanos;

  // The loops belong to one member, and end with it.
  @SuppressWarnings("ThreadLocalUsage")
  private final ThreadLocal<RequestSampler> samplers = ThreadLocal.withInitial(RequestSampler::new);

  // The tables are guarded by this object.
  private final TopTable clients;
  private final TopTable hosts;
  private final TopTable users;
  private final TopTable prefixes;
  private final TopTable parentPrefixes;
  private final TopTable keys;

  @GuardedBy("this")
  private final WindowCounts total = new WindowCounts(0);

  /// The time since the start. It never decreases, although loops read the clock before they lock.
  @GuardedBy("this")
  private long elapsedMillis;

  /// The last slot in which requests were skipped.
  @GuardedBy("this")
  private long sampledSlot = Long.MIN_VALUE;

  /// @param memoryBytes for all tables together
  public Traffic(long memoryBytes, long nowNanos) {
    this.startNanos = nowNanos;
    this.clients = new TopTable(memoryBytes / TABLES);
    this.hosts = new TopTable(memoryBytes / TABLES);
    this.users = new TopTable(memoryBytes / TABLES);
    this.prefixes = new TopTable(memoryBytes / TABLES);
    this.parentPrefixes = new TopTable(memoryBytes / TABLES);
    this.keys = new TopTable(memoryBytes / TABLES);
  }

  /// Runs on the request's loop.
  ///
  /// @param exempt whether a request is left out; it is asked only about those that are sampled
  public void ended(RequestRecord record, Predicate<RequestRecord> exempt) {
    RequestSampler sampler = samplers.get();
    boolean large = record.requestBytes() + record.responseBytes() >= LARGE_BYTES;
    long weight = large ? 1 : sampler.next(record.endedNanos());
    if (weight == 0 || exempt.test(record)) {
      return;
    }
    CallLifecycle<?> call = record.call();
    boolean write =
        record.request() == null
            ? RequestClass.of(call.method()) == RequestClass.WRITE
            : record.isWrite();
    Amounts amounts =
        new Amounts(
            write ? 0 : weight,
            write ? weight : 0,
            weight * record.requestBytes(),
            weight * record.responseBytes());
    add(
        new Sample(call.method(), call.address(), call.user(), record.request(), amounts),
        !large && sampler.skips(),
        record.endedNanos());
  }

  /// Counts the events of a watch stream for its client and its user. Runs on the stream's loop.
  public void eventsSent(CallLifecycle<?> stream, long bytes, long nowNanos) {
    Amounts amounts = new Amounts(0, 0, 0, bytes);
    add(
        new Sample(stream.method(), stream.address(), stream.user(), null, amounts),
        false,
        nowNanos);
  }

  /// @param skips whether other requests of this time are not counted
  synchronized void add(Sample sample, boolean skips, long nowNanos) {
    long slot = advance(nowNanos);
    if (skips) {
      sampledSlot = slot;
    }
    Amounts amounts = sample.amounts;
    total.add(slot, amounts);

    Supplier<String> what = () -> example(sample);
    ByteString address = ByteString.copyFromUtf8(sample.address);
    clients.add(address, slot, amounts, what);
    ByteString host = hostOf(address);
    if (!host.isEmpty()) {
      hosts.add(host, slot, amounts, what);
    }
    users.add(ByteString.copyFromUtf8(sample.user), slot, amounts, what);

    ByteString key = RequestedRange.of(sample.request).key();
    if (key.isEmpty()) {
      return;
    }
    Supplier<String> who = () -> name(sample) + " from " + sample.address;
    keys.add(key, slot, amounts, who);
    ByteString prefix =
        key.substring(0, KeySeparators.prefixLength(key, Flow.MAX_SEGMENTS, Flow.MAX_PREFIX_BYTES));
    prefixes.add(prefix, slot, amounts, who);
    for (ByteString parent = parentOf(prefix); !parent.isEmpty(); parent = parentOf(parent)) {
      parentPrefixes.add(parent, slot, amounts, who);
    }
  }

  /// @return the current slot
  @GuardedBy("this")
  private long advance(long nowNanos) {
    elapsedMillis = Math.max(elapsedMillis, (nowNanos - startNanos) / 1_000_000);
    return elapsedMillis / WindowCounts.SLOT_MILLIS;
  }

  private static String name(Sample sample) {
    return sample.method.substring(sample.method.indexOf('/') + 1);
  }

  private static String example(Sample sample) {
    int max = TopTable.MAX_EXAMPLE_CHARS;
    return RequestText.cut((name(sample) + " " + RequestText.of(sample.request, max)).strip(), max);
  }

  /// Returns an address without its port, or the empty name if it has no port.
  private static ByteString hostOf(ByteString address) {
    int end = address.size() - 1;
    while (end > 0 && Character.isDigit(address.byteAt(end))) {
      end--;
    }
    return end > 0 && address.byteAt(end) == ':' ? address.substring(0, end) : ByteString.EMPTY;
  }

  /// Builds the response of `Inspect.Top`.
  ///
  /// @throws EtcdException if the group or the order is unknown
  public TopResponse top(TopRequest request, long nowNanos) {
    if (request.getOrder() == TopRequest.Order.UNRECOGNIZED) {
      throw unknown("order", request.getOrderValue());
    }
    return switch (request.getGroup()) {
      case CLIENT -> top(request, clients, hosts, Traffic::hostOf, nowNanos);
      case PREFIX -> top(request, prefixes, parentPrefixes, KeySeparators::parentOf, nowNanos);
      case USER -> top(request, users, null, _ -> ByteString.EMPTY, nowNanos);
      case KEY -> top(request, keys, null, _ -> ByteString.EMPTY, nowNanos);
      case UNRECOGNIZED -> throw unknown("group", request.getGroupValue());
    };
  }

  private static EtcdException unknown(String field, int value) {
    return new EtcdException(
        RpcError.Code.INVALID_ARGUMENT, "etcdserver: unknown " + field + " " + value);
  }

  private TopResponse top(
      TopRequest request,
      TopTable table,
      @Nullable TopTable parents,
      UnaryOperator<ByteString> parentOf,
      long nowNanos) {
    Map<ByteString, TopRow> own;
    Map<ByteString, TopRow> below;
    TopRow all;
    boolean sampled;
    TopList list;
    synchronized (this) {
      long slot = advance(nowNanos);
      own = table.copy(slot);
      below = parents == null ? Map.of() : parents.copy(slot);
      all = total.toRow(slot, false, "");
      sampled = WindowCounts.isInWindow(sampledSlot, slot);
      list =
          new TopList(
              request.getOrder(),
              coveredMillis(slot, WindowCounts.SLOTS),
              coveredMillis(slot, WindowCounts.RECENT_SLOTS));
    }
    TopResponse.Builder response =
        TopResponse.newBuilder()
            .setWindowMillis(list.windowMillis())
            .setRecentMillis(list.recentMillis())
            .setTotal(all.toEntry(ByteString.EMPTY, sampled));
    int limit = request.getLimit() == 0 ? DEFAULT_LIMIT : request.getLimit();
    for (var row : list.highest(list.withSpreadParents(own, below, parentOf), limit)) {
      boolean sum = !row.getValue().equals(own.get(row.getKey()));
      response.addEntries(row.getValue().toEntry(row.getKey(), sampled).setSum(sum));
    }
    return response.build();
  }

  /// The time in the last `slots` slots, of which the current one has only begun.
  @GuardedBy("this")
  private long coveredMillis(long current, int slots) {
    long first = Math.max(0, current - slots + 1);
    return Math.max(1, elapsedMillis - first * WindowCounts.SLOT_MILLIS);
  }
}
