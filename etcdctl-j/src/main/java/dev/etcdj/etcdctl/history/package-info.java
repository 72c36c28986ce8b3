/// Reads the last hour from the members, and tells what happened in it.
///
/// Read in this order: [ClusterHistory], [MemberHistory], [Timeline], then `EventEntries`,
/// `ElectionEntries` and `LossEntries`, which put the recorded events into words. The rules that
/// judge the samples are those of the `doctor` package.
@NullMarked
package dev.etcdj.etcdctl.history;

import org.jspecify.annotations.NullMarked;
