package dev.etcdj.client.blocking;

import dev.etcdj.client.maintenance.Alarm;
import dev.etcdj.client.maintenance.AlarmResponse;
import dev.etcdj.client.maintenance.BackupStatusResponse;
import dev.etcdj.client.maintenance.DowngradeResponse;
import dev.etcdj.client.maintenance.HashKvResponse;
import dev.etcdj.client.maintenance.Maintenance;
import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.client.transport.Futures;
import dev.etcdj.client.transport.ResponseHeader;
import java.io.IOException;
import java.io.OutputStream;

/// [Maintenance] with blocking methods. [BlockingClient] describes their errors.
///
/// ```java
/// client.blocking().maintenance().defragment("http://10.0.0.1:2379");
/// ```
///
/// Thread: safe.
public final class BlockingMaintenance {
  private final Maintenance maintenance;

  BlockingMaintenance(Maintenance maintenance) {
    this.maintenance = maintenance;
  }

  /// Writes a backup to `out`; see [Maintenance#snapshot()].
  public void snapshot(OutputStream out) throws IOException, InterruptedException {
    maintenance.snapshot().transferTo(out);
  }

  /// Waits for [Maintenance#status(String)].
  public StatusResponse status(String endpoint) throws InterruptedException {
    return Futures.await(maintenance.status(endpoint));
  }

  /// Waits for [Maintenance#hashKv(String, long)].
  public HashKvResponse hashKv(String endpoint, long revision) throws InterruptedException {
    return Futures.await(maintenance.hashKv(endpoint, revision));
  }

  /// Waits for [Maintenance#backupStatus(String)].
  public BackupStatusResponse backupStatus(String endpoint) throws InterruptedException {
    return Futures.await(maintenance.backupStatus(endpoint));
  }

  /// Waits for [Maintenance#backupSnapshot(String)].
  public BackupStatusResponse backupSnapshot(String endpoint) throws InterruptedException {
    return Futures.await(maintenance.backupSnapshot(endpoint));
  }

  /// Waits for [Maintenance#claimBackup(String)].
  public BackupStatusResponse claimBackup(String endpoint) throws InterruptedException {
    return Futures.await(maintenance.claimBackup(endpoint));
  }

  /// Waits for [Maintenance#defragment(String)].
  public ResponseHeader defragment(String endpoint) throws InterruptedException {
    return Futures.await(maintenance.defragment(endpoint));
  }

  /// Waits for [Maintenance#moveLeader(String, long)].
  public ResponseHeader moveLeader(String endpoint, long target) throws InterruptedException {
    return Futures.await(maintenance.moveLeader(endpoint, target));
  }

  /// Waits for [Maintenance#alarms()].
  public AlarmResponse alarms() throws InterruptedException {
    return Futures.await(maintenance.alarms());
  }

  /// Waits for [Maintenance#disarm(Alarm)].
  public AlarmResponse disarm(Alarm alarm) throws InterruptedException {
    return Futures.await(maintenance.disarm(alarm));
  }

  /// Waits for [Maintenance#validateDowngrade(String)].
  public DowngradeResponse validateDowngrade(String version) throws InterruptedException {
    return Futures.await(maintenance.validateDowngrade(version));
  }

  /// Waits for [Maintenance#enableDowngrade(String)].
  public DowngradeResponse enableDowngrade(String version) throws InterruptedException {
    return Futures.await(maintenance.enableDowngrade(version));
  }

  /// Waits for [Maintenance#cancelDowngrade()].
  public DowngradeResponse cancelDowngrade() throws InterruptedException {
    return Futures.await(maintenance.cancelDowngrade());
  }
}
