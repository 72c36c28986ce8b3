package dev.etcdj.server.admission;

import com.google.protobuf.ByteString;

/// Says that a member is behind in sending the events of some keys to watchers whose clients read.
///
/// @param prefix the keys begin with these bytes; at most [Flow#MAX_PREFIX_BYTES]
/// @param revision the events of all earlier revisions were sent
/// @param watchers how many of these watchers get the event of one write
public record Backlog(ByteString prefix, long revision, int watchers) {
  /// The most backlogs that a member reports at once.
  public static final int MAX_PER_MEMBER = 64;

  /// One backlog that stands for both, under the prefix of this one.
  Backlog merge(Backlog other) {
    return new Backlog(
        prefix, Math.min(revision, other.revision), Math.max(watchers, other.watchers));
  }
}
