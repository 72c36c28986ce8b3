/// Keeps a continuous backup of the cluster in an object store, and restores from it (ADR 29).
///
/// Read in this order: `archive` (the objects, and how they are restored), then `upload` (what a
/// member uploads, and when).
@NullMarked
package dev.etcdj.server.backup;

import org.jspecify.annotations.NullMarked;
