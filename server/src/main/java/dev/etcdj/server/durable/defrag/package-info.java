/// Returns the store's free pages to the file system.
///
/// [Defragmentation] does the work and logs it. [AutoDefragmentation] decides when a member does so
/// by itself.
@NullMarked
package dev.etcdj.server.durable.defrag;

import org.jspecify.annotations.NullMarked;
