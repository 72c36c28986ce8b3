package dev.etcdj.server.api.gateway;

import com.google.protobuf.ByteString;
import dev.etcdj.core.pipeline.Call;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.proto.check.OwnedBy;
import dev.etcdj.server.transport.call.RequestBudget;
import dev.etcdj.server.transport.http.Route;

/// Reads the body of one call no faster than there is memory for it. As with gRPC, the first bytes
/// of a request are counted, and the rest of a long one waits in the socket until it has room.
@OwnedBy("event-loop")
final class BodyMemory {
  private final RequestBudget.Request memory;
  private final JsonBody body;
  private final Call call;
  private final GatewayOrigin origin;
  private final Route.Exchange exchange;

  private boolean waiting;

  /// Numbers the requests of a stream, so that a late grant is not taken for the next one's.
  private int request;

  BodyMemory(
      RequestBudget budget,
      JsonBody body,
      Call call,
      GatewayOrigin origin,
      Route.Exchange exchange) {
    this.memory = budget.newRequest(call.connection());
    this.body = body;
    this.call = call;
    this.origin = origin;
    this.exchange = exchange;
    call.onClose(this::release);
  }

  /// Asks for more of an incomplete request, now or when it has memory.
  void read() {
    if (mayRead(0)) {
      exchange.read();
    }
  }

  /// Whether the transport may read on. If not, the call has failed, or reading resumes later.
  ///
  /// @param bufferedBytes what the transport holds of a piece that is not whole yet
  boolean mayRead(int bufferedBytes) {
    int arrived = body.pendingBytes() + bufferedBytes;
    if (arrived == 0) {
      // White space between the requests of a stream must not keep a reservation.
      body.clear();
      release();
    }
    if (!memory.hasReservation()
        && count(bufferedBytes)
        && arrived >= RequestBudget.WINDOW_BYTES / 2) {
      // The body's array grows by doubling.
      waiting = !reserve(body.firstKey(), Math.min(2L * origin.contentLength(), body.maxBytes()));
    }
    origin.limitSilence(
        call, !waiting && (memory.hasReservation() || arrived > RequestBudget.LIGHT_BYTES));
    return !waiting && !call.hasEnded();
  }

  private boolean reserve(ByteString key, long bytes) {
    int number = request;
    return memory.reserve(
        bytes,
        key,
        () -> call.loop().enqueue(() -> endWait(number, this::resume)),
        () -> call.loop().enqueue(() -> endWait(number, this::refuse)));
  }

  /// [#read] would give the memory back if the transport holds all that has arrived.
  private void resume() {
    origin.limitSilence(call, true);
    exchange.read();
  }

  private void endWait(int number, Runnable then) {
    if (waiting && number == request) {
      waiting = false;
      then.run();
    }
  }

  /// Counts what has arrived, and ends the call if that has no room.
  ///
  /// @return whether the call goes on
  boolean count(int bufferedBytes) {
    if (call.hasEnded()) {
      return false;
    }
    long bytes = (long) body.heapBytes() + bufferedBytes;
    if (!memory.hasReservation()
        && bytes > Math.max(RequestBudget.LIGHT_BYTES, memory.arriving())
        && !memory.setArriving(bytes)) {
      refuse();
    }
    return !call.hasEnded();
  }

  private void refuse() {
    call.fail(RefusalReason.REQUEST_MEMORY.exception());
  }

  /// The request of a unary call is parsed. Its `bytes` live on in the proposal.
  void parsed(int bytes) {
    if (!memory.hasReservation() || waiting) {
      release();
    } else {
      var _ = memory.setArriving(0);
      var _ = reserve(ByteString.EMPTY, bytes);
    }
  }

  /// A request of a stream was delivered, or the call has ended.
  void release() {
    request++;
    waiting = false;
    memory.release();
  }
}
