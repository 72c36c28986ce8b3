package dev.etcdj.etcdctl.output;

import dev.etcdj.client.auth.RoleListResponse;
import dev.etcdj.client.auth.RolePermission;
import dev.etcdj.client.auth.RoleResponse;
import dev.etcdj.client.cluster.ClusterMember;
import dev.etcdj.client.cluster.MemberListResponse;
import dev.etcdj.client.kv.DeleteResponse;
import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.client.kv.KeyValue;
import dev.etcdj.client.kv.OpResponse;
import dev.etcdj.client.kv.PutResponse;
import dev.etcdj.client.kv.TxnResponse;
import dev.etcdj.client.lease.LeaseGrantResponse;
import dev.etcdj.client.lease.LeaseKeepAliveResponse;
import dev.etcdj.client.lease.LeaseListResponse;
import dev.etcdj.client.lease.LeaseRevokeResponse;
import dev.etcdj.client.lease.LeaseTimeToLiveResponse;
import dev.etcdj.client.maintenance.Alarm;
import dev.etcdj.client.maintenance.AlarmResponse;
import dev.etcdj.client.maintenance.HashKvResponse;
import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.client.watch.Event;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.output.EndpointAnswer.HashKv;
import dev.etcdj.etcdctl.output.EndpointAnswer.Health;
import dev.etcdj.etcdctl.output.EndpointAnswer.Status;
import dev.etcdj.etcdctl.text.GoDuration;
import dev.etcdj.etcdctl.text.GoText;
import dev.etcdj.proto.etcdserverpb.MoveLeaderResponse;
import java.util.HexFormat;
import java.util.List;

/// A line `"Name" : value` per field, texts quoted; ids in hexadecimal when asked.
final class FieldsPrinter extends Printer {
  private final Console console;
  private final boolean hex;

  FieldsPrinter(Console console, boolean hex) {
    super("fields");
    this.console = console;
    this.hex = hex;
  }

  @Override
  public void operation(Answer<? extends OpResponse> answer, View view) {
    operation(answer.response());
  }

  /// A switch over types would link for several milliseconds at each start.
  private void operation(OpResponse response) {
    header(response.header());
    if (response instanceof GetResponse get) {
      get.kvs().forEach(pair -> pair("", pair));
      field("More", get.more());
      field("Count", get.count());
    } else if (response instanceof PutResponse put && put.prevKv() != null) {
      pair("Prev", put.prevKv());
    } else if (response instanceof DeleteResponse delete) {
      field("Deleted", delete.deleted());
      delete.prevKvs().forEach(pair -> pair("Prev", pair));
    } else if (response instanceof TxnResponse txn) {
      field("Succeeded", txn.succeeded());
      txn.responses().forEach(this::operation);
    }
  }

  @Override
  public void watch(WatchResponse response) {
    WatchBatch.of(response).ifPresent(this::watch);
  }

  private void watch(WatchBatch batch) {
    header(batch.header());
    for (Event event : batch.events()) {
      field("Type", event.type().name());
      if (event.prevKv() != null) {
        pair("Prev", event.prevKv());
      }
      pair("", event.kv());
    }
  }

  @Override
  void print(Answer<?> answer) {
    switch (answer.response()) {
      case LeaseGrantResponse grant -> lease(grant.header(), grant.id(), grant.ttlSeconds());
      case LeaseKeepAliveResponse kept -> lease(kept.header(), kept.id(), kept.ttlSeconds());
      case LeaseRevokeResponse revoked -> header(revoked.header());
      case LeaseTimeToLiveResponse lease -> {
        lease(lease.header(), lease.id(), lease.ttlSeconds());
        field("GrantedTTL", lease.grantedTtlSeconds());
        lease.keys().forEach(key -> field("Key", GoText.quote(key)));
      }
      case LeaseListResponse list -> {
        header(list.header());
        list.ids().forEach(id -> field("ID", leaseId(id)));
      }
      case RoleResponse role -> role(role);
      case RoleListResponse roles -> roles(roles);
      case AlarmResponse alarms -> alarms(alarms);
      // A change of users or roles returns only its header.
      case ResponseHeader header when !(answer.received() instanceof MoveLeaderResponse) ->
          header(header);
      default -> throw unsupported();
    }
  }

  private void lease(ResponseHeader header, long id, long ttlSeconds) {
    header(header);
    field("ID", leaseId(id));
    field("TTL", ttlSeconds);
  }

  @Override
  public void members(Answer<MemberListResponse> answer) {
    header(answer.response().header());
    for (ClusterMember member : answer.response().members()) {
      field("ID", id(member.id()));
      field("Name", GoText.quote(member.name()));
      member.peerUrls().forEach(url -> field("PeerURL", GoText.quote(url)));
      member.clientUrls().forEach(url -> field("ClientURL", GoText.quote(url)));
      field("IsLearner", member.isLearner());
      console.line("");
    }
  }

  @Override
  public void status(List<Status> answers) {
    for (Status answer : answers) {
      StatusResponse status = answer.response();
      header(status.header());
      field("Version", GoText.quote(status.version()));
      field("StorageVersion", GoText.quote(status.storageVersion()));
      field("DBSize", status.size().db());
      field("DBSizeInUse", status.size().dbInUse());
      field("DBSizeQuota", status.size().dbQuota());
      field("Leader", Long.toUnsignedString(status.leader()));
      field("IsLearner", status.isLearner());
      field("RaftIndex", Long.toUnsignedString(status.position().raftIndex()));
      field("RaftAppliedIndex", Long.toUnsignedString(status.position().appliedIndex()));
      field("Errors", GoText.quote(status.errors()));
      field("Endpoint", GoText.quote(answer.endpoint()));
      field("DowngradeTargetVersion", GoText.quote(status.downgrade().targetVersion()));
      field("DowngradeEnabled", status.downgrade().enabled());
      console.line("");
    }
  }

  @Override
  public void hashKv(List<HashKv> answers) {
    for (HashKv answer : answers) {
      HashKvResponse hash = answer.response();
      header(hash.header());
      field("Endpoint", GoText.quote(answer.endpoint()));
      field("Hash", hash.hash());
      field("HashRevision", hash.hashRevision());
      console.line("");
    }
  }

  @Override
  public void health(List<Health> answers) {
    for (Health answer : answers) {
      field("Endpoint", GoText.quote(answer.endpoint()));
      field("Health", answer.healthy());
      field("Took", GoDuration.format(answer.took()));
      field("Error", answer.error());
      console.line("");
    }
  }

  private void role(RoleResponse response) {
    header(response.header());
    for (RolePermission permission : response.permissions()) {
      field("PermType", " " + permission.access());
      field("Key", GoText.quote(permission.range().key()));
      field("RangeEnd", GoText.quote(permission.range().end()));
    }
  }

  private void roles(RoleListResponse response) {
    header(response.header());
    console.print("\"Roles\" :");
    response.roles().forEach(role -> console.print(" " + GoText.quote(role)));
    console.line("");
  }

  private void alarms(AlarmResponse response) {
    header(response.header());
    for (Alarm alarm : response.alarms()) {
      field("MemberID", id(alarm.memberId()));
      field("AlarmType", alarm.type());
      console.line("");
    }
  }

  private String leaseId(long id) {
    return hex ? HexFormat.of().toHexDigits(id) : Long.toString(id);
  }

  private void header(ResponseHeader header) {
    field("ClusterID", id(header.clusterId()));
    field("MemberID", id(header.memberId()));
    if (header.revision() > 0) {
      field("Revision", header.revision());
    }
    field("RaftTerm", Long.toUnsignedString(header.raftTerm()));
  }

  private void pair(String prefix, KeyValue pair) {
    field(prefix + "Key", GoText.quote(pair.key()));
    field(prefix + "CreateRevision", pair.createRevision());
    field(prefix + "ModRevision", pair.modRevision());
    field(prefix + "Version", pair.version());
    field(prefix + "Value", GoText.quote(pair.value()));
    field(prefix + "Lease", leaseId(pair.lease()));
  }

  private String id(long id) {
    return hex ? Long.toHexString(id) : Long.toUnsignedString(id);
  }

  private void field(String name, Object value) {
    console.line("\"" + name + "\" : " + value);
  }
}
