package dev.etcdj.server.api.service;

import dev.etcdj.proto.etcdserverpb.MemberPromoteRequest;
import dev.etcdj.server.api.login.Credentials;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The table of all RPCs. Each of the public API has a row that says how it is served.
public final class Operations {
  private final Map<String, Operation<?>> served = new LinkedHashMap<>();
  private final ClusterOperations.MemberPromote memberPromote;
  private final BackupOperations backup;
  private final InspectOperations inspect;
  private final WatchOperations.Watch watch;

  /// Set before any port listens, and read by the event loops.
  private volatile RequestObserver observer = RequestObserver.NONE;

  private Operations(ServiceContext context) {
    this.backup = new BackupOperations(context);
    this.inspect = new InspectOperations(context);
    this.watch = new WatchOperations.Watch(context);
    this.memberPromote = new ClusterOperations.MemberPromote(context);
  }

  /// @param pipeline that calls made by other calls go through
  static Operations of(
      ServiceContext context, StatusReporter status, Credentials credentials, Pipeline pipeline) {
    KvOperations.Txn txn = new KvOperations.Txn(context);
    KvOperations.DeleteRange delete = new KvOperations.DeleteRange(context);
    LeaseOperations.Grant grant = new LeaseOperations.Grant(context);
    Operations all = new Operations(context);
    InProcessClient.Api api = new InProcessClient.Api(pipeline, txn, delete, grant, all.watch);
    return all.row(new KvOperations.Range(context))
        .row(new KvOperations.RangeStream(context))
        .row(new KvOperations.Put(context))
        .row(delete)
        .row(txn)
        .row(new KvOperations.Compact(context))
        .row(all.watch)
        .row(grant)
        .row(new LeaseOperations.Revoke(context))
        .row(new LeaseOperations.KeepAlive(context))
        .row(new LeaseOperations.TimeToLive(context))
        .row(new LeaseOperations.Leases(context))
        .row(new ClusterOperations.MemberList(context))
        .row(new ClusterOperations.MemberAdd(context))
        .row(new ClusterOperations.MemberRemove(context))
        .row(new ClusterOperations.MemberUpdate(context))
        .row(all.memberPromote)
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
        .rows(all.backup.all())
        .rows(all.inspect.all())
        .row(new LockOperations.Lock(api))
        .row(new LockOperations.Unlock(api))
        .row(new ElectionOperations.Campaign(api))
        .row(new ElectionOperations.Proclaim(api))
        .row(new ElectionOperations.Leader(api))
        .row(new ElectionOperations.Observe(api))
        .row(new ElectionOperations.Resign(api));
  }

  private Operations rows(List<Operation<?>> operations) {
    operations.forEach(this::row);
    return this;
  }

  private Operations row(Operation<?> operation) {
    if (served.putIfAbsent(operation.name(), operation) != null) {
      throw new IllegalStateException("two rows for " + operation.name());
    }
    return this;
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

  /// Reports every request that begins from here on to `requests`.
  public void observe(RequestObserver requests) {
    observer = requests;
  }

  RequestObserver observer() {
    return observer;
  }

  /// The operation of an RPC such as `etcdserverpb.KV/Put`, or null.
  public @Nullable Operation<?> named(String name) {
    return served.get(name);
  }

  /// Everything that is served, in the order of the table.
  public List<Operation<?>> served() {
    return new ArrayList<>(served.values());
  }
}
