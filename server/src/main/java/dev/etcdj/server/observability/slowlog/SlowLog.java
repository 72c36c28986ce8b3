package dev.etcdj.server.observability.slowlog;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.pipeline.RequestRecord;
import dev.etcdj.proto.etcdjpb.RequestStage;
import dev.etcdj.proto.etcdjpb.SlowRequest;
import dev.etcdj.proto.etcdjpb.SlowRequestsRequest;
import dev.etcdj.proto.etcdjpb.SlowRequestsResponse;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.SnapshotRequest;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.observability.requests.RequestText;
import dev.etcdj.server.observability.requests.RequestedRange;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/// Finds the slow requests among all. Thread-safe; a request that is not slow takes no lock.
///
/// In an overload every request is slow. So both the requests that are described and the lines
/// have a rate limit, and the rest are counted.
public final class SlowLog {
  /// The period of [#reportOmitted].
  public static final long REPORT_NANOS = 1_000_000_000L;

  /// The most heap that one kept request takes.
  private static final int REQUEST_BYTES = 3 << 10;

  private static final int MAX_KEPT = 256;
  private static final int KEPT_PER_SECOND = 200;
  private static final int LOGGED_BURST = 100;
  private static final int LOGGED_PER_SECOND = 10;
  private static final int MAX_CONTENT_CHARS = 768;
  private static final int MAX_TEXT_CHARS = 200;

  /// @param requestNanos any request that takes longer is slow
  /// @param readNanos a read of keys that takes longer is slow too (LIM-13)
  public record Thresholds(long requestNanos, long readNanos) {}

  private final Thresholds thresholds;
  private final int capacity;
  private final Executor writer;
  private final InstantSource clock;

  /// The newest first.
  @GuardedBy("this")
  private final Deque<SlowRequest> kept = new ArrayDeque<>();

  @GuardedBy("this")
  private final TokenBucket keepLimit;

  @GuardedBy("this")
  private final TokenBucket logLimit;

  @GuardedBy("this")
  private long total;

  /// Requests without a line since the last report.
  @GuardedBy("this")
  private long omitted;

  @GuardedBy("this")
  private long longestOmittedNanos;

  /// @param memoryBytes for the kept requests
  /// @param writer runs the tasks that log; a request whose task it rejects counts as omitted
  public SlowLog(
      Thresholds thresholds,
      long memoryBytes,
      Executor writer,
      InstantSource clock,
      long nowNanos) {
    this.thresholds = thresholds;
    this.capacity = Math.clamp(memoryBytes / REQUEST_BYTES, 1, MAX_KEPT);
    this.writer = writer;
    this.clock = clock;
    this.keepLimit = new TokenBucket(MAX_KEPT, KEPT_PER_SECOND, nowNanos);
    this.logLimit = new TokenBucket(LOGGED_BURST, LOGGED_PER_SECOND, nowNanos);
  }

  /// Runs on the request's loop.
  public void ended(RequestRecord record) {
    long nanos = record.durationNanos();
    boolean slowRead = nanos > thresholds.readNanos && readsKeys(record);
    // A backup takes as long as the store is large. Clients repeat late keepalives, and to describe
    // those would make them later still.
    boolean slowRequest =
        nanos > thresholds.requestNanos
            && !(record.request() instanceof SnapshotRequest
                || record.request() instanceof LeaseKeepAliveRequest);
    if ((!slowRead && !slowRequest) || !count(record)) {
      return;
    }
    SlowRequest slow = describe(record);
    if (keep(slow, record.endedNanos())) {
      long readNanos = thresholds.readNanos;
      boolean queued =
          tryWrite(
              () -> {
                if (slowRead) {
                  SlowLines.read(slow, readNanos);
                }
                if (slowRequest) {
                  SlowLines.request(slow);
                }
              });
      if (queued) {
        return;
      }
    }
    omit(1, nanos);
  }

  private static boolean readsKeys(RequestRecord record) {
    return !record.isWrite()
        && (record.request() instanceof RangeRequest || record.request() instanceof TxnRequest);
  }

  /// @return whether the request may be described
  private synchronized boolean count(RequestRecord record) {
    total++;
    if (keepLimit.tryTake(record.endedNanos())) {
      return true;
    }
    omit(1, record.durationNanos());
    return false;
  }

  /// @return whether the request may be logged
  private synchronized boolean keep(SlowRequest slow, long nowNanos) {
    if (kept.size() == capacity) {
      kept.removeLast();
    }
    kept.addFirst(slow);
    return logLimit.tryTake(nowNanos);
  }

  private synchronized void omit(long count, long longestNanos) {
    omitted += count;
    longestOmittedNanos = Math.max(longestOmittedNanos, longestNanos);
  }

  private boolean tryWrite(Runnable lines) {
    try {
      writer.execute(lines);
      return true;
    } catch (RejectedExecutionException full) {
      return false;
    }
  }

  private SlowRequest describe(RequestRecord record) {
    MessageLite request = record.request();
    RequestedRange range = RequestedRange.of(request);
    EtcdException error = record.error();
    SlowRequest.Builder slow =
        SlowRequest.newBuilder()
            .setTimeMillis(clock.instant().minusNanos(record.durationNanos()).toEpochMilli())
            .setDurationMicros(record.durationNanos() / 1000)
            .setMethod("/" + record.call().method())
            .setAddress(record.call().address())
            .setUser(RequestText.cut(record.call().user(), MAX_TEXT_CHARS))
            .setKey(RequestedRange.shortCopy(range.key()))
            .setRangeEnd(RequestedRange.shortCopy(range.end()))
            .setRequestCount(
                request instanceof TxnRequest txn
                    ? Math.max(txn.getSuccessCount(), txn.getFailureCount())
                    : request instanceof PutRequest ? 1 : 0)
            .setRequestBytes(record.requestBytes())
            .setResponseCount(record.responseCount())
            .setResponseBytes(record.responseBytes())
            .setError(error == null ? "" : RequestText.cut(error.text(), MAX_TEXT_CHARS))
            .setContent(RequestText.of(request, MAX_CONTENT_CHARS));
    record
        .stageDurations()
        .forEach(
            (name, nanos) ->
                slow.addStages(RequestStage.newBuilder().setName(name).setMicros(nanos / 1000)));
    return slow.build();
  }

  /// Logs how many slow requests got no line since the last call, if any did.
  public void reportOmitted() {
    long count;
    long longestNanos;
    synchronized (this) {
      count = omitted;
      longestNanos = longestOmittedNanos;
      omitted = 0;
      longestOmittedNanos = 0;
    }
    if (count > 0 && !tryWrite(() -> SlowLines.omitted(count, longestNanos))) {
      omit(count, longestNanos);
    }
  }

  /// The number of slow requests since the member started.
  public synchronized long total() {
    return total;
  }

  /// Builds the response of `Inspect.SlowRequests`.
  public synchronized SlowRequestsResponse latest(SlowRequestsRequest request) {
    return SlowRequestsResponse.newBuilder()
        .addAllRequests(
            kept.stream().limit(request.getLimit() == 0 ? capacity : request.getLimit()).toList())
        .setThresholdMicros(thresholds.requestNanos / 1000)
        .setTotal(total)
        .build();
  }
}
