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
/// The call's event loop owns it. The thread that ends a wait of the call may record the time
/// before it returns the call to the event loop. If the client leaves meanwhile, the observer may
/// miss that time.
public final class RequestRecord {
  /// The error of a request whose client left before the response.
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

  /// Records that the member has applied everything that the read must see.
  void readIndexReached() {
    if (route == Route.READ_LINEARIZABLE && readIndexNanos == 0) {
      readIndexNanos = observer.nanos();
    }
  }

  /// Records that a read has finished waiting for a worker thread or for memory.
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

  /// Records that the request's entry was applied. The apply loop calls this before it passes the
  /// result to the call.
  public void entryApplied(ApplyResult outcome, EntryTimes times, long nanos) {
    result = outcome;
    entry = times;
    executedNanos = nanos;
  }

  /// Records the proposal's result, unless [#entryApplied] has recorded one. A write over the quota
  /// gets an error although it was executed (KV-122), and the record must show the execution.
  void resultReceived(ApplyResult outcome) {
    if (result == null) {
      result = outcome;
    }
  }

  /// Records that the response is built and that a worker thread begins to write it.
  void executed() {
    executedNanos = observer.nanos();
  }

  /// Counts the response, or one part of it.
  void responded(WireMessage response) {
    responseBytes += response.serializedSize();
    responseCount += response.keyCount();
  }

  /// Notifies the observer, at most once. A lock or election request is not reported, because its
  /// nested calls are.
  ///
  /// @param cause null if the request succeeded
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

  /// Ends the record when the transport is done with the call and no result is pending.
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

  /// The request; null if the call ended before its request was served.
  public @Nullable MessageLite request() {
    return request;
  }

  /// Whether the request is of a kind that is proposed to Raft.
  public boolean isWrite() {
    return route == Route.PROPOSE;
  }

  /// Whether the request was actually proposed.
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

  /// See [WireMessage#keyCount].
  public long responseCount() {
    return responseCount;
  }

  public long endedNanos() {
    return endedNanos;
  }

  /// The time from the arrival of the whole request until its end.
  public long durationNanos() {
    return receivedNanos == 0 ? 0 : endedNanos - receivedNanos;
  }

  /// Returns the nanoseconds spent in each stage that the request reached, in order. They add up to
  /// [#durationNanos]. docs/operating/load.md explains the names.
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

  /// Converts end times to durations. The first stage without an end time lasted until the request
  /// ended.
  private Map<String, Long> durations(Map<String, Long> ends) {
    Map<String, Long> stages = new LinkedHashMap<>();
    long counted = 0;
    for (Map.Entry<String, Long> end : ends.entrySet()) {
      long at = end.getValue() == 0 ? endedNanos : end.getValue();
      // An iteration of the Raft loop may have begun before a request that it handled arrived.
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
