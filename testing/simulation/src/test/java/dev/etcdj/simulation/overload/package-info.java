/// The closed loop of writers, admission and watchers, with a model of CPU, disk and network.
///
/// Admission is the product's. Raft, the store and the transport are reduced to the time that they
/// take, so ten seconds of overload run in a fraction of one. Read `OverloadSimulationTest` (the
/// loads and the checks), `Writers`, `Connection`, `ModelMember`, then `Watchers`.
@NullUnmarked
package dev.etcdj.simulation.overload;

import org.jspecify.annotations.NullUnmarked;
