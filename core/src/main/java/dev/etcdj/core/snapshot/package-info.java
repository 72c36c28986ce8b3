/// Declares the snapshot that the storage takes and that the peer transport sends.
///
/// [SnapshotSource] lets the two work together without knowing each other.
@NullMarked
package dev.etcdj.core.snapshot;

import org.jspecify.annotations.NullMarked;
