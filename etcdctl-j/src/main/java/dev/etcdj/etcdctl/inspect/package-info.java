/// Reads the state of each member, for `du`, `top`, `slow`, `doctor` and `ui`.
///
/// Read in this order: `ClusterInspector` (which members there are), `MemberInspector` (the calls
/// to one of them), `Reply` (a response, or why there is none), `MetricsPage`, `Report` (what a
/// command prints).
///
/// All calls block. The members are asked in parallel, each on a virtual thread.
@NullMarked
package dev.etcdj.etcdctl.inspect;

import org.jspecify.annotations.NullMarked;
