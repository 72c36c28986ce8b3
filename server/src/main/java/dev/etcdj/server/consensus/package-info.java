/// Connects the Raft loop of `core` to the other members.
///
/// The package `peer` implements the peer protocol. It runs on the peer event loop.
@NullMarked
package dev.etcdj.server.consensus;

import org.jspecify.annotations.NullMarked;
