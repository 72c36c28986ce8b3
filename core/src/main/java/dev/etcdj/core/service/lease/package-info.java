/// Serves the Lease service.
///
/// Read in this order: [LeaseOperations], [KeepAliveHandler] (one stream of keepalives).
@NullMarked
package dev.etcdj.core.service.lease;

import org.jspecify.annotations.NullMarked;
