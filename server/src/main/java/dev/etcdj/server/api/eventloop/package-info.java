/// The threads that calls live on, for every adapter whose connections belong to Netty.
///
/// [dev.etcdj.server.api.eventloop.CallLoop] hands the tasks of a call to the
/// [dev.etcdj.server.transport.call.LoopScheduler] of its event loop.
@NullMarked
package dev.etcdj.server.api.eventloop;

import org.jspecify.annotations.NullMarked;
