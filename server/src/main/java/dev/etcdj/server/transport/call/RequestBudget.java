package dev.etcdj.server.transport.call;

/// The memory limit for requests that the client port is reading. The port charges the first
/// flow-control window of a request when its length arrives. It opens the window for the rest only
/// after the budget has reserved all of it.
///
/// Implementations are thread-safe.
public interface RequestBudget {
  /// Requests up to this length are not counted, because the limit on calls bounds them.
  int LIGHT_BYTES = 4 << 10;

  /// The initial flow-control window of a stream.
  int WINDOW_BYTES = 64 << 10;

  /// The part of one request that lies beyond the initial window. It is compared by identity.
  final class Rest {
    private final Object connection;
    private final long bytes;
    private final Runnable admitted;

    /// @param admitted runs, on any thread, when a request that had to wait gets its memory
    public Rest(Object connection, long bytes, Runnable admitted) {
      this.connection = connection;
      this.bytes = bytes;
      this.admitted = admitted;
    }

    public Object connection() {
      return connection;
    }

    public long bytes() {
      return bytes;
    }

    /// Tells the port that the wait is over.
    public void resume() {
      admitted.run();
    }
  }

  /// Charges bytes of an initial window, whatever the result.
  ///
  /// @return false if the port must reset the stream
  boolean begin(long bytes);

  /// Returns the bytes that [#begin] charged.
  void end(long bytes);

  /// Reserves the memory for `rest`.
  ///
  /// @return false if the request must wait for [Rest#resume]
  boolean admit(Rest rest);

  /// Returns the memory of `rest`, or cancels its wait.
  void release(Rest rest);

  /// Whether other requests need memory, so that a stalled request must be reset.
  boolean isWanted();

  /// Counts a stream that the port has reset because it could not read the request.
  void countReset();
}
