package dev.etcdj.server.transport.call;

import com.google.protobuf.ByteString;

/// The memory limit for requests that the client port is reading. The port charges the first
/// flow-control window of a request when its length arrives. It opens the window for the rest only
/// after the budget has reserved all of it.
///
/// Implementations are thread-safe.
public interface RequestBudget {
  /// Requests up to this length are not counted until they are whole.
  int LIGHT_BYTES = 4 << 10;

  /// The initial flow-control window of a stream.
  int WINDOW_BYTES = 64 << 10;

  /// The flow-control window of a connection.
  int CONNECTION_WINDOW_BYTES = 8 << 20;

  /// What one request holds. It belongs to the event loop of its connection.
  interface Request {
    /// Sets how much the client has sent, or may send, without a reservation.
    ///
    /// @return false if that has grown beyond the memory, so that the port must reset the stream
    boolean setArriving(long bytes);

    long arriving();

    /// Reserves memory for the whole request, or changes the size of its reservation. A wait ends
    /// with `granted` or `refused`, on any thread.
    ///
    /// @param key the first key of the request, which decides its flow; empty if it is not known
    /// @return false if the request must wait
    boolean reserve(long bytes, ByteString key, Runnable granted, Runnable refused);

    /// Whether it has a reservation, or waits for one.
    boolean hasReservation();

    /// Gives everything back and stops waiting. It can then serve the stream's next request.
    void release();
  }

  Request newRequest(Object connection);

  /// Whether one more connection may send [#CONNECTION_WINDOW_BYTES] without a reservation. If so,
  /// [#narrowed] has to follow.
  boolean tryWiden();

  void narrowed();

  /// Whether other requests need memory, so that a stalled request must be reset.
  boolean isWanted();

  /// Whether the memory for arriving input is used up, so that no more of it is read.
  boolean isFull();

  /// Counts a stream that the port has reset because it could not read the request.
  void countReset();
}
