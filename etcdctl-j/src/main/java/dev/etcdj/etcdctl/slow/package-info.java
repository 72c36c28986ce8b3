/// The `slow` command, which shows the latest slow requests of the members.
@NullMarked
package dev.etcdj.etcdctl.slow;

import org.jspecify.annotations.NullMarked;
