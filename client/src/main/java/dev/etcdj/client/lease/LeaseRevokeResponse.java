package dev.etcdj.client.lease;

import dev.etcdj.client.transport.ResponseHeader;

/// The response to a revocation.
public record LeaseRevokeResponse(ResponseHeader header) {}
