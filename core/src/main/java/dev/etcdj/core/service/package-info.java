/// Implements etcd's services `KV`, `Watch`, `Lease` and `Auth`, with one package for each service.
///
/// Each RPC is implemented by a subclass of `pipeline.Operation`, whose constructor takes only the
/// dependencies that the RPC uses. `NodeServices` creates all operations. An operation's methods
/// run on the event loop of the call that they serve.
@NullMarked
package dev.etcdj.core.service;

import org.jspecify.annotations.NullMarked;
