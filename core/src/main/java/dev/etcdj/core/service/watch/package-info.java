/// Serves the Watch service.
///
/// Read in this order: [WatchOperations], [WatchHandler] (one stream), [ClientFullCheck] (finds a
/// client that does not read).
@NullMarked
package dev.etcdj.core.service.watch;

import org.jspecify.annotations.NullMarked;
