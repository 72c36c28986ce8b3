/// A cluster on one thread.
///
/// Read in this order: [dev.etcdj.simulation.world.World] (phases of a run), `Scenario` (what a
/// seed decides), `Timeline` (virtual time), `Member` (one core after another),
/// `Driver` and `Pace` (the scheduler: when which agent runs), `Nemesis` (what breaks),
/// `Replacement` and `DataLoss` (what takes an operator several steps), `Trace`.
@NullUnmarked
package dev.etcdj.simulation.world;

import org.jspecify.annotations.NullUnmarked;
