/// The threads that calls live on, for every adapter whose connections belong to Netty.
///
/// [dev.etcdj.server.api.eventloop.CallLoop] gives each event loop a queue of what other threads
/// bring to its calls, and a second one for work that can wait.
@NullMarked
package dev.etcdj.server.api.eventloop;

import org.jspecify.annotations.NullMarked;
