/// Finds the members of a new cluster, and reports that this member was removed.
///
/// `discovery` does the first, and [MemberRemovedException], which is stable API, the second. The
/// members themselves are described in `core`.
@NullMarked
package dev.etcdj.server.membership;

import org.jspecify.annotations.NullMarked;
