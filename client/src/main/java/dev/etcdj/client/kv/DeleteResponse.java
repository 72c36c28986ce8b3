package dev.etcdj.client.kv;

import dev.etcdj.client.transport.ResponseHeader;
import java.util.List;

/// The response to [DeleteRequest].
///
/// @param deleted the number of deleted keys
/// @param prevKvs the deleted pairs, if requested
public record DeleteResponse(ResponseHeader header, long deleted, List<KeyValue> prevKvs)
    implements OpResponse {}
