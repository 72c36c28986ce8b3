/// Lists every RPC with the operation that serves it.
///
/// [Services] is the table. Each package below holds the operations of one gRPC service, which run
/// in the package `pipeline` and on its threads. None uses gRPC, HTTP or Netty.
@NullMarked
package dev.etcdj.server.api.service;

import org.jspecify.annotations.NullMarked;
