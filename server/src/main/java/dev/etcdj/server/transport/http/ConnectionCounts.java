package dev.etcdj.server.transport.http;

/// Counts what becomes of the connections of one port. Any thread.
public interface ConnectionCounts {
  /// Counts nothing.
  ConnectionCounts NONE =
      new ConnectionCounts() {
        @Override
        public void open(int change) {}

        @Override
        public void ended(End why) {}
      };

  /// Why the member ends a connection that its client would have kept.
  enum End {
    /// As many as may be were open, and all had asked for something.
    REFUSED,
    /// It had asked for nothing, and another needed its place.
    DISPLACED,
    /// What it owed did not come in time, such as its first bytes.
    SILENT,
    /// It sent more frames than it may that carry no request, or headers that found no memory.
    FLOOD,
    /// It left a long answer unread whose memory others were waiting for.
    UNREAD
  }

  /// So many more are open.
  void open(int change);

  /// The member ends one.
  void ended(End why);
}
