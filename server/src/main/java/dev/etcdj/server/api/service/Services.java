package dev.etcdj.server.api.service;

import dev.etcdj.core.login.Credentials;
import dev.etcdj.proto.etcdserverpb.MemberPromoteRequest;
import dev.etcdj.server.api.pipeline.Authenticator;
import dev.etcdj.server.api.pipeline.Pipeline;
import dev.etcdj.server.api.pipeline.ServiceContext;
import dev.etcdj.server.api.pipeline.UnaryOperation;
import dev.etcdj.server.api.service.auth.AuthOperations;
import dev.etcdj.server.api.service.auth.PasswordOperations;
import dev.etcdj.server.api.service.backup.BackupOperations;
import dev.etcdj.server.api.service.cluster.ClusterOperations;
import dev.etcdj.server.api.service.inspect.InspectOperations;
import dev.etcdj.server.api.service.kv.KvOperations;
import dev.etcdj.server.api.service.lease.LeaseOperations;
import dev.etcdj.server.api.service.lock.ElectionOperations;
import dev.etcdj.server.api.service.lock.InProcessClient;
import dev.etcdj.server.api.service.lock.LockOperations;
import dev.etcdj.server.api.service.maintenance.Downgrade;
import dev.etcdj.server.api.service.maintenance.MaintenanceOperations;
import dev.etcdj.server.api.service.maintenance.MoveLeader;
import dev.etcdj.server.api.service.maintenance.StatusReporter;
import dev.etcdj.server.api.service.watch.OpenWatch;
import dev.etcdj.server.api.service.watch.WatchOperations;
import java.util.Collection;
import java.util.Collections;

/// The table of all RPCs. Each of the public API has a row that says how it is served.
public final class Services {
  private final Pipeline pipeline;
  private final ClusterOperations.MemberPromote memberPromote;
  private final BackupOperations backup;
  private final InspectOperations inspect;
  private final WatchOperations.Watch watch;

  public Services(
      ServiceContext context,
      StatusReporter status,
      Credentials credentials,
      Authenticator authenticator) {
    this.pipeline = new Pipeline(context, authenticator);
    this.backup = new BackupOperations(context);
    this.inspect = new InspectOperations(context);
    this.watch = new WatchOperations.Watch(context);
    this.memberPromote = new ClusterOperations.MemberPromote(context);
    KvOperations.Txn txn = new KvOperations.Txn(context);
    KvOperations.DeleteRange delete = new KvOperations.DeleteRange(context);
    LeaseOperations.Grant grant = new LeaseOperations.Grant(context);
    InProcessClient.Api api = new InProcessClient.Api(pipeline, txn, delete, grant, watch);
    pipeline
        .operations()
        .row(new KvOperations.Range(context))
        .row(new KvOperations.RangeStream(context))
        .row(new KvOperations.Put(context))
        .row(delete)
        .row(txn)
        .row(new KvOperations.Compact(context))
        .row(watch)
        .row(grant)
        .row(new LeaseOperations.Revoke(context))
        .row(new LeaseOperations.KeepAlive(context))
        .row(new LeaseOperations.TimeToLive(context))
        .row(new LeaseOperations.Leases(context))
        .row(new ClusterOperations.MemberList(context))
        .row(new ClusterOperations.MemberAdd(context))
        .row(new ClusterOperations.MemberRemove(context))
        .row(new ClusterOperations.MemberUpdate(context))
        .row(memberPromote)
        .row(new MaintenanceOperations.Alarm(context))
        .row(new MaintenanceOperations.Status(status))
        .row(new MaintenanceOperations.HashKv(context))
        .row(new MaintenanceOperations.Hash(context))
        .row(new MaintenanceOperations.Defragment(context))
        .row(new MaintenanceOperations.Snapshot(context, status))
        .row(new MoveLeader(context))
        .row(new Downgrade(context))
        .row(new PasswordOperations.Authenticate(context, credentials))
        .row(new PasswordOperations.UserAdd(context, credentials.passwords()))
        .row(new PasswordOperations.UserChangePassword(context, credentials.passwords()))
        .rows(AuthOperations.all(context))
        .rows(backup.all())
        .rows(inspect.all())
        .row(new LockOperations.Lock(api))
        .row(new LockOperations.Unlock(api))
        .row(new ElectionOperations.Campaign(api))
        .row(new ElectionOperations.Proclaim(api))
        .row(new ElectionOperations.Leader(api))
        .row(new ElectionOperations.Observe(api))
        .row(new ElectionOperations.Resign(api));
  }

  /// The pipeline that serves all these RPCs.
  public Pipeline pipeline() {
    return pipeline;
  }

  /// What other members forward to the leader.
  public UnaryOperation<MemberPromoteRequest> memberPromote() {
    return memberPromote;
  }

  /// What a member connects its continuous backup to.
  public BackupOperations backup() {
    return backup;
  }

  /// What a member connects its reports to.
  public InspectOperations inspect() {
    return inspect;
  }

  /// A live view of the open watch streams. Any thread.
  public Collection<OpenWatch> watchStreams() {
    return Collections.unmodifiableSet(watch.open);
  }
}
