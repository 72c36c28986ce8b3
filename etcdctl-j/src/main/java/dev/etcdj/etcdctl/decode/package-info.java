/// Turns the values that Kubernetes stores into YAML and JSON.
///
/// Read in this order: `ValueDecoder` (which format a value has), `DecodedValue`, then the readers
/// `CompressionFrame`, `ProtobufObjectReader` and `DocumentReader`. `DocumentText` prints.
///
/// Any client can write any value, so `DecodeBudget` bounds each one, and all text is escaped.
/// The public classes are thread-safe. ADR 34 says where the schemas come from.
@NullMarked
package dev.etcdj.etcdctl.decode;

import org.jspecify.annotations.NullMarked;
