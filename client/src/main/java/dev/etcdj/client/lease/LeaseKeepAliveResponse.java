package dev.etcdj.client.lease;

import dev.etcdj.client.transport.ResponseHeader;

/// The response to a renewal.
///
/// @param ttlSeconds the new TTL; 0 or less: the lease does not exist
public record LeaseKeepAliveResponse(ResponseHeader header, long id, long ttlSeconds) {
  static LeaseKeepAliveResponse of(dev.etcdj.proto.etcdserverpb.LeaseKeepAliveResponse wire) {
    return new LeaseKeepAliveResponse(
        ResponseHeader.of(wire.getHeader()), wire.getID(), wire.getTTL());
  }
}
