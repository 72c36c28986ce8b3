/// The disk as the log sees it: `FileStore` and `StoredFile` are the seam. `RealFileStore` stands
/// behind it in a member on disk, `MemoryFileStore` in one that lives in memory. `Libc` calls what
/// the JDK lacks, also for the server.
@NullMarked
package dev.etcdj.wal.io;

import org.jspecify.annotations.NullMarked;
