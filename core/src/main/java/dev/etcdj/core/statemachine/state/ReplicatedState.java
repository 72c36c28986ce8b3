package dev.etcdj.core.statemachine.state;

import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.ReadView;
import java.util.List;
import java.util.function.Supplier;

/// All state that log entries change: the keys, and each [StatePart]. A restart, a simulation and a
/// snapshot install all load it with the same code.
///
/// A snapshot install replaces the key-value store while other threads use it, so callers must call
/// [#kv] for each use and must not keep the result. The other parts are reloaded in place.
public final class ReplicatedState {
  private final Backend backend;
  private final LeaseStore leases;
  private final AuthStore auth = new AuthStore();
  private final AlarmStore alarms;
  private final ClusterMembership membership;
  private final DowngradeJob downgrade = new DowngradeJob();
  private final List<StatePart> parts;
  private final Supplier<KvStore> openKv;
  // Replaced by the apply loop, read by rpc threads.
  private volatile KvStore kv;

  /// Loads the state from `backend`.
  ///
  /// @param openKv opens the key-value store on `backend`, and attaches its keys to `leases`
  public ReplicatedState(
      Backend backend,
      LeaseStore leases,
      AlarmStore alarms,
      ClusterMembership membership,
      Supplier<KvStore> openKv) {
    this.backend = backend;
    this.leases = leases;
    this.alarms = alarms;
    this.membership = membership;
    this.parts = List.of(leases, alarms, membership, auth, downgrade);
    this.openKv = openKv;
    this.kv = loadAll();
  }

  /// Reloads the state after a snapshot has replaced the backend's contents. The previous key-value
  /// store must already be closed. Runs on the apply loop.
  ///
  /// @return the new key-value store
  public KvStore load() {
    KvStore loaded = loadAll();
    kv = loaded;
    return loaded;
  }

  private KvStore loadAll() {
    try (ReadView view = backend.read()) {
      for (StatePart part : parts) {
        part.load(view);
      }
    }
    // The key-value store is opened last, because it attaches its keys to the loaded leases.
    return openKv.get();
  }

  public KvStore kv() {
    return kv;
  }

  /// The revision of the current key-value store, also after a snapshot install. Thread-safe.
  public long revision() {
    return kv.revision();
  }

  public Backend backend() {
    return backend;
  }

  public LeaseStore leases() {
    return leases;
  }

  public AuthStore auth() {
    return auth;
  }

  public AlarmStore alarms() {
    return alarms;
  }

  public DowngradeJob downgrade() {
    return downgrade;
  }

  public ClusterMembership membership() {
    return membership;
  }
}
