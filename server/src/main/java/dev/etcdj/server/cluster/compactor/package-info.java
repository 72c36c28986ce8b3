/// Decides when to forget old revisions.
@NullMarked
package dev.etcdj.server.cluster.compactor;

import org.jspecify.annotations.NullMarked;
