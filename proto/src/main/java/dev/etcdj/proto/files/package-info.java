/// Replaces files durably, and words the errors of files as etcd does.
///
/// [DurableFiles] does the first, and [FileErrors] the second. Both block on the disk.
/// [Digests] makes the checksums of files.
@NullMarked
package dev.etcdj.proto.files;

import org.jspecify.annotations.NullMarked;
