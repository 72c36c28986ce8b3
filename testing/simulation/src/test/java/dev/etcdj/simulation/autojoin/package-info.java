/// Simulates members with `--auto-join` as the pods of a StatefulSet, with partitions, crashes,
/// lost disks and changes of the size. Begin with [dev.etcdj.simulation.autojoin.JoinWorld].
@NullUnmarked
package dev.etcdj.simulation.autojoin;

import org.jspecify.annotations.NullUnmarked;
