/// Keys and values: [Kv] and its requests and responses, which are records. `KvCodec` converts them
/// to and from protobuf messages.
@NullMarked
package dev.etcdj.client.kv;

import org.jspecify.annotations.NullMarked;
