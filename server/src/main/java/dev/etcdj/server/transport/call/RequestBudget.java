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

  /// The memory for the part of one request that lies beyond the initial window.
  interface Rest {
    /// Sets its size.
    ///
    /// @return false if the request must wait
    boolean reserve(long bytes);

    /// Returns the memory, or cancels the wait.
    void release();
  }

  /// Charges bytes of an initial window, whatever the result.
  ///
  /// @return false if the port must reset the stream
  boolean begin(long bytes);

  /// Returns the bytes that [#begin] charged.
  void end(long bytes);

  /// Makes an empty reservation. A wait ends with `granted` or `refused`, on any thread.
  ///
  /// @param key the first key of the request, which decides its flow; empty if it is not known
  Rest newRest(Object connection, ByteString key, Runnable granted, Runnable refused);

  /// Whether other requests need memory, so that a stalled request must be reset.
  boolean isWanted();

  /// Counts a stream that the port has reset because it could not read the request.
  void countReset();
}
