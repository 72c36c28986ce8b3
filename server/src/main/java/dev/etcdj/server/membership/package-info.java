/// The members of the cluster as values: who they are, their ids, their JSON, and how to ask for
/// them. What the log changes of them is in
/// `ClusterMembership`.
@NullMarked
package dev.etcdj.server.membership;

import org.jspecify.annotations.NullMarked;
