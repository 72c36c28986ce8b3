/// Serves the KV service: ranges, puts, deletes, transactions and compactions.
///
/// Read in this order: [KvOperations], [Validation], [RangeStreamHandler]. [ReadSize] and
/// [ResponseCost] estimate what a request will take.
@NullMarked
package dev.etcdj.core.service.kv;

import org.jspecify.annotations.NullMarked;
