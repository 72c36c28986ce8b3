package dev.etcdj.core.statemachine.state;

import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.ReadView;
import java.util.List;
import java.util.function.Supplier;

/// All state that log entries change: the key-value store, and each [StatePart], such as leases and
/// alarms. The same code loads the state at a restart, in a simulation and from a snapshot.
///
/// Installing a snapshot replaces the key-value store object while other threads are running.
/// Callers must therefore call [#kv] for each use, and must not keep the result. The other parts
/// are reloaded in place, so references to them stay valid.
public final class ReplicatedState {
  private final Backend backend;
  private final LeaseStore leases;
  private final AuthStore auth = new AuthStore();
  private final AlarmStore alarms;
  private final ClusterMembership membership;
  private final DowngradeJob downgrade = new DowngradeJob();
  private final List<StatePart> parts;
  private final Supplier<KvStore> openKv;
  // The apply loop replaces this store when it installs a snapshot. The threads that serve requests
  // read the field.
  private volatile KvStore kv;

  /// Loads the state from `backend`.
  ///
  /// @param openKv opens the key-value store on `backend`, and attaches each stored key to its
  ///     lease in `leases`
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

  /// Loads the state for a replay of the log outside a running member.
  ///
  /// @param events receives the changes of each entry
  public static ReplicatedState forReplay(
      Backend backend,
      LeaseStore leases,
      ClusterMembership membership,
      KvStore.EventSink events,
      KvStore.Options options) {
    return new ReplicatedState(
        backend,
        leases,
        new AlarmStore(),
        membership,
        () -> KvStore.open(backend, leases, events, options));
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
    // Open the key-value store last. Opening it attaches keys to their leases, so the leases must
    // already be loaded.
    return openKv.get();
  }

  public KvStore kv() {
    return kv;
  }

  /// Returns the current revision of the key-value store. Thread-safe, also when a snapshot
  /// replaces that store.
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
