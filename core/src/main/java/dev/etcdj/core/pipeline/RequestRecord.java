package dev.etcdj.core.pipeline;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.pipeline.UnaryOperation.Route;
import dev.etcdj.core.statemachine.apply.EntryTimes;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.wire.WireMessage;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The data that a [RequestObserver] gets about one request: a unary call, a `RangeStream`, a
/// keepalive or the creation of a watcher.
///
/// The call's event loop owns the record, with one exception. A thread that ends a wait of the
/// call, such as the apply loop, may write a timestamp before it passes the call back to the event
/// loop. If the client leaves at that moment, the observer may not see the timestamp.
public final class RequestRecord {
  /// The error that is recorded if the client left before the response was sent.
  public static final EtcdException CLIENT_GONE =
      new EtcdException(RpcError.Code.CANCELED, "context canceled");

  private final CallLifecycle<?> call;
  private final RequestObserver observer;
  private @Nullable MessageLite request;
  private Route route = Route.READ_SERIALIZABLE;
  private @Nullable ApplyResult result;
  private @Nullable EtcdException error;
  private int requestBytes;
  private long responseBytes;
  private long responseCount;
  private boolean proposed;
  private boolean reported;

  // Timestamps from the observer's clock; 0 until the event has happened.
  private long receivedNanos;
  private long readIndexNanos;
  private long admittedNanos;
  private EntryTimes entry = EntryTimes.UNKNOWN;
  private long executedNanos;
  private long endedNanos;

  RequestRecord(CallLifecycle<?> call) {
    this.call = call;
    this.observer = call.pipeline.observer();
  }

  // ---- for the call -----------------------------------------------------------------------------

  void received(MessageLite message, int bytes, Route requestRoute) {
    request = message;
    requestBytes = bytes;
    route = requestRoute;
    receivedNanos = observer.nanos();
  }

  /// Records the time at which this member had applied the read index of a linearizable read. Does
  /// nothing for other requests.
  void readIndexReached() {
    if (route == Route.READ_LINEARIZABLE && readIndexNanos == 0) {
      readIndexNanos = observer.nanos();
    }
  }

  /// Records the time at which a read got the worker thread or the memory that it waited for. Does
  /// nothing for a write.
  public void capacityGranted() {
    if (route != Route.PROPOSE) {
      admittedNanos = observer.nanos();
    }
  }

  void proposed(long nanos) {
    proposed = true;
    if (route == Route.PROPOSE) {
      admittedNanos = nanos;
    }
  }

  /// Records the result and the timestamps of the request's entry. The server's `StageClock` calls
  /// this on the apply loop, after the entry was applied and before the call gets the result.
  public void entryApplied(ApplyResult outcome, EntryTimes times, long nanos) {
    result = outcome;
    entry = times;
    executedNanos = nanos;
  }

  /// Records the result that the call received, unless [#entryApplied] has already recorded a
  /// result. The two can differ: a write that exceeds the storage quota during apply is executed,
  /// but the call receives an error (KV-122). The record must show that the write was executed.
  void resultReceived(ApplyResult outcome) {
    if (result == null) {
      result = outcome;
    }
  }

  /// Records that the response is built and that a worker thread begins to write it.
  void executed() {
    executedNanos = observer.nanos();
  }

  /// Adds the size and the key count of one response message to the request's totals.
  void responded(WireMessage response) {
    responseBytes += response.serializedSize();
    responseCount += response.keyCount();
  }

  /// Passes this record to the observer, at most once. A lock or election request is not reported.
  /// The nested calls that it makes, such as its transactions, are reported instead.
  ///
  /// @param cause the request's error; null if the request succeeded
  void end(@Nullable EtcdException cause) {
    if (!reported && route != Route.COMPOSED) {
      error = cause;
      endedNanos = observer.nanos();
      reported = true;
      observer.ended(this);
    }
    request = null;
    result = null;
  }

  /// Calls [#end] for a call that was closed and no longer waits for the result of a proposal. The
  /// recorded error is that of a refused proposal, or else [#CLIENT_GONE] if no response was sent.
  void closed() {
    if (result instanceof ApplyResult.Refused refused) {
      end(refused.error());
    } else {
      end(responseBytes > 0 ? null : CLIENT_GONE);
    }
  }

  // ---- for the observer -------------------------------------------------------------------------

  /// The call that carried the request.
  public CallLifecycle<?> call() {
    return call;
  }

  /// The request message; null if the call ended before the pipeline began to serve the request.
  public @Nullable MessageLite request() {
    return request;
  }

  /// Whether the request is a write, which must go through Raft. It is also true for a write that
  /// was refused before it was proposed.
  public boolean isWrite() {
    return route == Route.PROPOSE;
  }

  /// Whether the request was passed to the `Proposer`.
  public boolean wasProposed() {
    return proposed;
  }

  /// The result of the request's proposal; null if it is not known.
  public @Nullable ApplyResult result() {
    return result;
  }

  /// The request's error; null if it succeeded.
  public @Nullable EtcdException error() {
    return error;
  }

  /// Whether the error guarantees that the request changed nothing and may be sent again.
  public boolean hasRetryableError() {
    return error != null && CallErrors.isSafeToRetry(error);
  }

  public int requestBytes() {
    return requestBytes;
  }

  public long responseBytes() {
    return responseBytes;
  }

  /// The sum of [WireMessage#keyCount] over the responses: the number of keys that the request
  /// found or deleted.
  public long responseCount() {
    return responseCount;
  }

  public long endedNanos() {
    return endedNanos;
  }

  /// The time from the arrival of the request's last byte until the request ended; 0 if the request
  /// never arrived.
  public long durationNanos() {
    return receivedNanos == 0 ? 0 : endedNanos - receivedNanos;
  }

  /// Returns the nanoseconds spent in each stage that the request reached, in order. The durations
  /// add up to [#durationNanos]. docs/operating/load.md explains the names of the stages.
  public Map<String, Long> stageDurations() {
    Map<String, Long> ends = new LinkedHashMap<>();
    if (route != Route.PROPOSE) {
      if (route == Route.READ_LINEARIZABLE) {
        ends.put("read-index", readIndexNanos);
      }
      if (admittedNanos != 0) {
        ends.put("admission", admittedNanos);
      }
      ends.put("read", executedNanos);
    } else if (entry.appended() == 0) {
      ends.put("admission", admittedNanos);
      ends.put("raft", executedNanos);
    } else {
      ends.put("admission", admittedNanos);
      ends.put("queue", entry.appended());
      ends.put("fsync", entry.durable());
      ends.put("quorum", entry.committed());
      ends.put("apply", executedNanos);
    }
    ends.put("respond", endedNanos);
    return durations(ends);
  }

  /// Converts the end time of each stage to the stage's duration. An end time of 0 means that the
  /// request ended in that stage, so the later stages are left out.
  private Map<String, Long> durations(Map<String, Long> ends) {
    Map<String, Long> stages = new LinkedHashMap<>();
    long counted = 0;
    for (Map.Entry<String, Long> end : ends.entrySet()) {
      long at = end.getValue() == 0 ? endedNanos : end.getValue();
      // A stage's end time can be earlier than the request's arrival, because the Raft loop may
      // have read the clock at the start of its iteration. So the elapsed time is clamped.
      long elapsed = Math.max(counted, Math.min(at - receivedNanos, durationNanos()));
      stages.put(end.getKey(), elapsed - counted);
      counted = elapsed;
      if (end.getValue() == 0) {
        break;
      }
    }
    return stages;
  }
}
