/// Serves the KV service: ranges, puts, deletes, transactions and compactions.
///
/// Read in this order: [KvOperations], [Validation], [RangeStreamHandler]. The package `pipeline`
/// describes the path of a put and of a linearizable range.
@NullMarked
package dev.etcdj.core.service.kv;

import org.jspecify.annotations.NullMarked;
