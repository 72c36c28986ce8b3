/// The `du` command, which shows the keys and bytes in the store by prefix.
///
/// Read in this order: `DuCommand`, `UsageReport`, `UsageScan` (for members that keep no account).
@NullMarked
package dev.etcdj.etcdctl.du;

import org.jspecify.annotations.NullMarked;
