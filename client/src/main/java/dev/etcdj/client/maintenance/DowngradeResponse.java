package dev.etcdj.client.maintenance;

import dev.etcdj.client.transport.ResponseHeader;

/// The response to a downgrade request.
///
/// @param version the current cluster version
public record DowngradeResponse(ResponseHeader header, String version) {}
