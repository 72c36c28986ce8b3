/// Lists every RPC with the operation that serves it.
///
/// [Services] is the table. It takes `KV`, `Watch`, `Lease` and `Auth` from `core`, and the other
/// services from the packages below. All operations run in the pipeline of `core`. None uses gRPC,
/// HTTP or Netty.
@NullMarked
package dev.etcdj.server.api.service;

import org.jspecify.annotations.NullMarked;
