/// What `top` shows: the activity of the members, and the rankings of `--by`.
///
/// Read in this order: `ClusterReader`, `ClusterReading` (all members at one time),
/// `ClusterActivity` (what happened between two readings), `Rankings`. `PrefixWatch` counts the
/// writes of members that do not count them.
@NullMarked
package dev.etcdj.etcdctl.top;

import org.jspecify.annotations.NullMarked;
