/// Runs members under load, so that the JVM can record its ahead-of-time (AOT) cache.
///
/// Start with `ServerAotTraining`, which runs the members. `TrainingLoad` and `KubernetesLoad` are
/// their clients, each in a process of its own.
///
/// This package is not in the server's jar. The build packs it into a second jar with the
/// classifier `training`, which a release does not publish to Maven. The launchers keep that jar on
/// a member's class path, because the JVM accepts a cache only if the class path begins with that
/// of the training.
@NullMarked
package dev.etcdj.training;

import org.jspecify.annotations.NullMarked;
