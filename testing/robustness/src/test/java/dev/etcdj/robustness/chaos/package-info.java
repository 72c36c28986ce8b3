/// Programs of the Java client, while the members they talk to are killed, stopped, cut off and
/// restarted. What the programs were told is compared with the store's own history.
///
/// Read in this order: [ClientChaosTest]; [ClientProgram] and the programs [UniqueWriter],
/// [PrefixWatcher], [Contender] and [LeaseKeeper]; [StoreHistory]; then what breaks things:
/// [RelayedCluster], [Faults].
@NullMarked
package dev.etcdj.robustness.chaos;

import org.jspecify.annotations.NullMarked;
