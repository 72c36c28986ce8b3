package dev.etcdj.client.kv;

import dev.etcdj.client.transport.ResponseHeader;
import org.jspecify.annotations.Nullable;

/// The response to [PutRequest].
///
/// @param prevKv the replaced pair, if it was requested and exists
public record PutResponse(ResponseHeader header, @Nullable KeyValue prevKv) implements OpResponse {}
