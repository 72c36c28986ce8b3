/// Finds the members of a cluster that is bootstrapped, for who does not name them.
@NullMarked
package dev.etcdj.server.membership.discovery;

import org.jspecify.annotations.NullMarked;
