/// Faults planted on purpose: `Mutants` and `ClusterMutants` list them, `MutantLoader` builds the
/// product with one, `MutantTest` shows that the simulation finds it.
@NullUnmarked
package dev.etcdj.simulation.mutant;

import org.jspecify.annotations.NullUnmarked;
