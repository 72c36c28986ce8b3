package dev.etcdj.client.kv;

import dev.etcdj.client.transport.ResponseHeader;

/// The response to a compaction.
public record CompactResponse(ResponseHeader header) {}
