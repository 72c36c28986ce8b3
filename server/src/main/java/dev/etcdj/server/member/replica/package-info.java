/// One replica of the state machine: everything of a member that needs neither socket nor thread.
///
/// Read in this order: [dev.etcdj.server.member.replica.StateMachine] (what stands above
/// consensus), [dev.etcdj.server.member.replica.Replica] (all of it, with log and raft), then what
/// they hold, package by package. A member gives each of
/// [dev.etcdj.server.member.replica.Replica#agents] a thread and puts ports around; a simulation
/// steps the same agents on one thread, with clocks, network and disks of its own.
///
/// The seams: clock, randomness, trace and peers come in a
/// [dev.etcdj.server.member.replica.Replica.Seams]; the disk in a
/// [dev.etcdj.server.durable.MemberStorage]; scheduling through
/// [dev.etcdj.server.member.replica.Wakeups].
@NullMarked
package dev.etcdj.server.member.replica;

import org.jspecify.annotations.NullMarked;
