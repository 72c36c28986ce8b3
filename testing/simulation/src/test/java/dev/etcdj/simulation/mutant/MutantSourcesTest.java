package dev.etcdj.simulation.mutant;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/// Guarantee: a change of the product that a planted fault no longer fits is noticed by the short
/// tests. `MutantTest` would notice it too, but takes minutes.
class MutantSourcesTest {
  @ParameterizedTest
  @FieldSource("dev.etcdj.simulation.mutant.MutantTest#ALL")
  void fitsTheProduct(Mutant mutant) throws Exception {
    MutantLoader.editedSources(mutant);
  }
}
