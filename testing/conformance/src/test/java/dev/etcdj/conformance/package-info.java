/// The same requests to real etcd and to us, answers compared field by field.
///
/// Read in this order: `Script` (the notation), `Run` (plays a program to one server), `Comparer`
/// and `Canonical` (what counts as a difference), `HandPickedTest`, then `Generator`,
/// `UserGenerator`, `Shrinker`, `GeneratedRun` and `GeneratedTest`. The scripts lie in the
/// resources, one per area: `put`, `range`, `delete`, `txn`, `compact`, `watch`, `lease`, `errors`
/// and `auth`. Each case cites the rules it shows, and `not-shown.txt` lists those that none can,
/// with the reason.
///
/// `AccessMatrixTest` plays `access.txt`, which has every RPC, as every kind of caller and over
/// every kind of `Listener`.
///
/// `ArrivalTest` also draws how each call arrives: its frames, pauses, headers and compression.
///
/// `MixedClusterTest` has members of both kinds in one `Cluster`.
///
/// `HttpTest` does the same by HTTP, with the requests of `http.txt`.
///
/// A program runs on an empty key space of a pair of servers that have seen the same programs
/// before. Both play it at once, each at its own pace: steps one after the other, neighbouring
/// reads at once, watch streams beside. Before anything that could race with a watcher that is
/// behind, a generated program settles: a marker that each watcher sees is put and deleted, and
/// must have arrived.
///
/// Several pairs are busy at once. All their connections share one event loop, on which each answer
/// begins the next step; the tests' threads only wait for whole programs. A time limit says nothing
/// about the servers when the machine was busy or stood still, so a program that ran into one is
/// played again.
///
/// Not compared: cluster and member ids, terms, raft indexes, sizes; and what
/// `testing/conformance/differences.md` says differs on purpose. The properties `seed`, `ops`,
/// `userOps`, `pairs`, `members`, `program`, `reports` and `files` steer a run; without a built
/// oracle the tests are skipped.
@NullMarked
package dev.etcdj.conformance;

import org.jspecify.annotations.NullMarked;
