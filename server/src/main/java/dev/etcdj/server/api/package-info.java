/// Connects clients to the pipeline of `core`, and adds the services that `core` lacks.
///
/// Start with `service`, which has the table of all RPCs. Three adapters feed the pipeline: `grpc`,
/// `gateway` (JSON over HTTP) and `promotion` (requests that followers forward). The package
/// `login` adds JSON Web Tokens, `concurrency` implements locks and elections, and `eventloop`
/// returns results to a call's thread.
///
/// A call runs on the event loop of its connection. Large reads, hashes and password checks run on
/// other threads.
@NullMarked
package dev.etcdj.server.api;

import org.jspecify.annotations.NullMarked;
