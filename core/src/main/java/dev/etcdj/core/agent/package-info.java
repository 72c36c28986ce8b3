/// Runs the member's loops, which are called agents, on threads.
///
/// Read in this order: [Agent] (one iteration of a loop), [AgentRunner] (runs an agent on its own
/// thread), [Wakeup] (notifies an agent of new work), [ChainedAgent] (runs several agents on one
/// thread under light load).
///
/// At most one thread runs an agent at a time.
@NullMarked
package dev.etcdj.core.agent;

import org.jspecify.annotations.NullMarked;
