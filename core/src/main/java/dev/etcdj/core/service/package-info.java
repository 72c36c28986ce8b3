/// Implements etcd's services `KV`, `Watch`, `Lease` and `Auth`, one package for each.
///
/// Each RPC is an `Operation` of the package `pipeline`, and gets only the dependencies that it
/// uses. `NodeServices` creates them all. They run on the event loop of their call.
@NullMarked
package dev.etcdj.core.service;

import org.jspecify.annotations.NullMarked;
