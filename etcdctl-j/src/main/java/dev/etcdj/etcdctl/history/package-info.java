/// Reads the last hour from the members, and tells what happened in it.
///
/// Read in this order: [ClusterHistory], [MemberHistory], [Timeline], then the rules. They are
/// functions of the histories: `SampleRules`, `TrafficRules`, `EventRules` and `ElectionRules`.
@NullMarked
package dev.etcdj.etcdctl.history;

import org.jspecify.annotations.NullMarked;
