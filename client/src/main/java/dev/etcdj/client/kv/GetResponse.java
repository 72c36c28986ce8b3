package dev.etcdj.client.kv;

import dev.etcdj.client.transport.ResponseHeader;
import java.util.List;

/// The response to [GetRequest].
///
/// @param more whether more pairs match than the limit allowed
/// @param count the number of keys in the range, regardless of the limit
public record GetResponse(ResponseHeader header, List<KeyValue> kvs, boolean more, long count)
    implements OpResponse {}
