/// Implements etcd's v3 API: it validates, authenticates and executes the calls of clients.
///
/// Start with `service`, which has one operation for each RPC and the pipeline that every call
/// passes. Three adapters feed the pipeline: `grpc`, `gateway` (JSON over HTTP) and `promotion`
/// (requests that followers forward). The package `login` checks passwords and tokens,
/// `concurrency` implements locks and elections, and `eventloop` returns results to a call's
/// thread.
///
/// A call runs on the event loop of its connection and never blocks it. Large reads, hashes and
/// password checks run on other threads.
@NullMarked
package dev.etcdj.server.api;

import org.jspecify.annotations.NullMarked;
