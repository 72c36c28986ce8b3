package dev.etcdj.server.transport.call;

/// The HTTP/2 streams of one connection, as their calls need them to tell a slow client from a
/// stalled one. Call its methods on the connection's event loop, unless they say otherwise.
public interface ConnectionStreams {
  /// Returns the ID of the newest stream. While a call's handler starts, that is the call's own.
  int newestId();

  /// Returns a number that changes whenever the client takes bytes of the stream. It also changes
  /// while the stream waits behind others whose bytes the client takes, or for its own response.
  long sendProgress(int id);

  /// Ends a stream whose client does not read, and frees what it has queued. Any thread.
  void abort(int id);
}
