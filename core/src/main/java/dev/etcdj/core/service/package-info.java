/// Implements etcd's services `KV`, `Watch`, `Lease` and `Auth`, one package for each.
///
/// Each RPC is an operation of the package `pipeline`, and gets only the parts that it uses.
/// `NodeServices` lists them all. They run on the event loop of their call.
@NullMarked
package dev.etcdj.core.service;

import org.jspecify.annotations.NullMarked;
