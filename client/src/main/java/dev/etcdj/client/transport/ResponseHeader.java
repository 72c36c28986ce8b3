package dev.etcdj.client.transport;

/// The header of every response. IDs and the term are unsigned 64-bit numbers.
///
/// @param clusterId the cluster that responded
/// @param memberId the member that responded
/// @param revision the store's revision when the request was applied; 0 where there is none
/// @param raftTerm the member's term
/// Source: etcdserverpb.ResponseHeader.
public record ResponseHeader(long clusterId, long memberId, long revision, long raftTerm) {
  /// The empty header, as in the response to a nested transaction.
  public static final ResponseHeader NONE = new ResponseHeader(0, 0, 0, 0);

  /// Converts the protobuf message.
  public static ResponseHeader of(dev.etcdj.proto.etcdserverpb.ResponseHeader wire) {
    return new ResponseHeader(
        wire.getClusterId(), wire.getMemberId(), wire.getRevision(), wire.getRaftTerm());
  }
}
