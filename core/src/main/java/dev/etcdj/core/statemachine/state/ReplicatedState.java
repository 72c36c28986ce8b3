package dev.etcdj.core.statemachine.state;

import dev.etcdj.mvcc.KvStore;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.ReadView;
import java.util.List;
import java.util.function.Supplier;

/// All that the log changes: the keys and the parts beside them. A restart, a simulation and the
/// install of a snapshot load it in one place, [#load].
///
/// A snapshot install replaces the key-value store under the feet of everybody else, so it is asked
/// for at each use and not kept. The other parts are reloaded in place.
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

  /// Loads what `backend` holds.
  ///
  /// @param openKv opens the key-value store over `backend`, with `leases` to attach its keys to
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

  /// Puts in force what the backend holds now, after a snapshot has replaced its contents. Apply
  /// loop only.
  ///
  /// @return the key-value store; the one before it must be closed already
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
    // Last, because it attaches its keys to the leases.
    return openKv.get();
  }

  public KvStore kv() {
    return kv;
  }

  /// The current revision, whichever store is in force when it is asked for. Any thread.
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
