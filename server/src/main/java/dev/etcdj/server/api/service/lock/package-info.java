/// Serves the Lock and Election services by calls to the other services.
///
/// Read in this order: [ComposedOperation], [InProcessClient], then [LockOperations] and
/// [ElectionOperations].
@NullMarked
package dev.etcdj.server.api.service.lock;

import org.jspecify.annotations.NullMarked;
