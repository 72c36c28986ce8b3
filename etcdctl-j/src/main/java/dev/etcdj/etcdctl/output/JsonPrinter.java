package dev.etcdj.etcdctl.output;

import static dev.etcdj.etcdctl.output.GoJson.slice;
import static dev.etcdj.etcdctl.output.GoJson.unsigned;

import dev.etcdj.client.auth.AuthStatusResponse;
import dev.etcdj.client.auth.RoleListResponse;
import dev.etcdj.client.auth.RolePermission;
import dev.etcdj.client.auth.RoleResponse;
import dev.etcdj.client.auth.UserListResponse;
import dev.etcdj.client.auth.UserResponse;
import dev.etcdj.client.cluster.ClusterMember;
import dev.etcdj.client.cluster.MemberAddResponse;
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
import dev.etcdj.client.maintenance.DowngradeResponse;
import dev.etcdj.client.maintenance.HashKvResponse;
import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.client.watch.Event;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.inspect.Report;
import dev.etcdj.etcdctl.output.EndpointAnswer.HashKv;
import dev.etcdj.etcdctl.output.EndpointAnswer.Health;
import dev.etcdj.etcdctl.output.EndpointAnswer.Status;
import dev.etcdj.etcdctl.output.GoJson.Struct;
import dev.etcdj.etcdctl.text.GoDuration;
import dev.etcdj.etcdctl.top.ClusterActivity;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One line of JSON per answer, in the order and with the names of etcd's own structures.
///
/// The fields are listed here, because loading protobuf's descriptors would add half to the time
/// of a command (ADR 42).
final class JsonPrinter extends Printer {
  private final Console console;
  private final boolean hex;

  JsonPrinter(Console console, boolean hex) {
    super("json");
    this.console = console;
    this.hex = hex;
  }

  @Override
  public void operation(Answer<? extends OpResponse> answer, View view) {
    GoJson.print(console, operation(answer.response()));
  }

  /// A switch over types would link for several milliseconds at each start.
  private static Struct operation(OpResponse response) {
    return json -> {
      json.field("header", header(response.header()));
      if (response instanceof GetResponse get) {
        json.optional("kvs", slice(get.kvs(), JsonPrinter::pair));
        json.optional("more", get.more());
        json.optional("count", get.count());
      } else if (response instanceof PutResponse put && put.prevKv() != null) {
        json.field("prev_kv", pair(put.prevKv()));
      } else if (response instanceof DeleteResponse delete) {
        json.optional("deleted", delete.deleted());
        json.optional("prev_kvs", slice(delete.prevKvs(), JsonPrinter::pair));
      } else if (response instanceof TxnResponse txn) {
        json.optional("succeeded", txn.succeeded());
        json.optional("responses", slice(txn.responses(), JsonPrinter::nested));
      }
    };
  }

  private static Struct nested(OpResponse op) {
    String name =
        switch (op) {
          case GetResponse _ -> "response_range";
          case PutResponse _ -> "response_put";
          case DeleteResponse _ -> "response_delete_range";
          case TxnResponse _ -> "response_txn";
        };
    return Struct.of("Response", Struct.of(name, operation(op)));
  }

  @Override
  void print(Answer<?> answer) {
    GoJson.print(console, (Struct) json -> fields(json, answer.response()));
  }

  private void fields(GoJson json, Object response) {
    switch (response) {
      case ResponseHeader header -> optionalHeader(json, header);
      case MemberListResponse list -> members(json, list.header(), null, list.members());
      case MemberAddResponse add -> members(json, add.header(), add.member(), add.members());
      case UserResponse user -> names(json, user.header(), "roles", user.roles());
      case UserListResponse list -> names(json, list.header(), "users", list.users());
      case RoleListResponse list -> names(json, list.header(), "roles", list.roles());
      case RoleResponse role -> {
        optionalHeader(json, role.header());
        json.optional("perm", slice(role.permissions(), JsonPrinter::permission));
      }
      case AuthStatusResponse status -> {
        optionalHeader(json, status.header());
        json.optional("enabled", status.enabled());
        json.optional("authRevision", unsigned(status.authRevision()));
      }
      case AlarmResponse alarms -> {
        optionalHeader(json, alarms.header());
        json.optional("alarms", slice(alarms.alarms(), JsonPrinter::alarm));
      }
      case DowngradeResponse downgrade -> {
        json.field("header", header(downgrade.header()));
        json.optional("version", downgrade.version());
      }
      default -> lease(json, response);
    }
  }

  private static void optionalHeader(GoJson json, ResponseHeader header) {
    json.optional("header", header.equals(ResponseHeader.NONE) ? null : header(header));
  }

  private static void names(GoJson json, ResponseHeader header, String name, List<String> names) {
    optionalHeader(json, header);
    json.optional(name, names);
  }

  private static Struct permission(RolePermission permission) {
    return json -> {
      json.optional("permType", permission.access().ordinal());
      json.optional("key", permission.range().key());
      json.optional("range_end", permission.range().end());
    };
  }

  private static Struct alarm(Alarm alarm) {
    return json -> {
      json.optional("memberID", unsigned(alarm.memberId()));
      json.optional("alarm", AlarmType.valueOf(alarm.type()).getNumber());
    };
  }

  /// Only these answers heed `--hex`.
  private void members(
      GoJson json, ResponseHeader header, @Nullable ClusterMember added, List<ClusterMember> all) {
    json.field("header", header(header, hex));
    json.optional("member", added == null ? null : member(added));
    json.optional("members", slice(all, this::member));
  }

  private Struct member(ClusterMember member) {
    return json -> {
      json.optional("ID", id(member.id(), hex));
      json.optional("name", member.name());
      json.optional("peerURLs", member.peerUrls());
      json.optional("clientURLs", member.clientUrls());
      json.optional("isLearner", member.isLearner());
    };
  }

  private static Object id(long id, boolean hex) {
    return hex ? Long.toHexString(id) : unsigned(id);
  }

  private static Struct header(ResponseHeader header) {
    return header(header, false);
  }

  private static Struct header(ResponseHeader header, boolean hex) {
    return json -> {
      json.optional("cluster_id", id(header.clusterId(), hex));
      json.optional("member_id", id(header.memberId(), hex));
      json.optional("revision", header.revision());
      json.optional("raft_term", unsigned(header.raftTerm()));
    };
  }

  private static Struct pair(KeyValue pair) {
    return json -> {
      json.optional("key", pair.key());
      json.optional("create_revision", pair.createRevision());
      json.optional("mod_revision", pair.modRevision());
      json.optional("version", pair.version());
      json.optional("value", pair.value());
      json.optional("lease", pair.lease());
    };
  }

  /// Most of these structures embed the header, so its fields stand beside theirs.
  private void lease(GoJson json, Object response) {
    switch (response) {
      case LeaseGrantResponse grant -> {
        header(grant.header()).write(json);
        json.field("ID", grant.id());
        json.field("TTL", grant.ttlSeconds());
        json.field("Error", grant.error());
      }
      case LeaseKeepAliveResponse renewal -> {
        header(renewal.header()).write(json);
        json.field("ID", renewal.id());
        json.field("TTL", renewal.ttlSeconds());
      }
      case LeaseTimeToLiveResponse lease -> {
        header(lease.header()).write(json);
        json.field("id", lease.id());
        json.field("ttl", lease.ttlSeconds());
        json.field("granted-ttl", lease.grantedTtlSeconds());
        json.field("keys", lease.keys().isEmpty() ? null : lease.keys());
      }
      case LeaseListResponse list -> {
        header(list.header()).write(json);
        json.field("leases", list.ids().stream().map(id -> Struct.of("id", id)).toList());
      }
      case LeaseRevokeResponse revoked -> json.field("header", header(revoked.header()));
      default -> throw unsupported();
    }
  }

  @Override
  public void watch(WatchResponse response) {
    WatchBatch.of(response).ifPresent(batch -> GoJson.print(console, batch(batch)));
  }

  private static Struct batch(WatchBatch batch) {
    return json -> {
      json.field("Header", header(batch.header()));
      json.field("Events", slice(batch.events(), JsonPrinter::event));
      json.field("CompactRevision", batch.compactRevision());
      json.field("Canceled", batch.canceled());
      json.field("Created", false);
      json.field("CancelReason", "");
    };
  }

  private static Struct event(Event event) {
    return json -> {
      json.optional("type", event.type().ordinal());
      json.field("kv", pair(event.kv()));
      json.optional("prev_kv", event.prevKv() == null ? null : pair(event.prevKv()));
    };
  }

  @Override
  public void status(List<Status> answers) {
    GoJson.print(
        console, slice(answers, one -> at(one.endpoint(), "Status", status(one.response()))));
  }

  private static Struct status(StatusResponse status) {
    return json -> {
      json.field("header", header(status.header()));
      json.optional("version", status.version());
      json.optional("dbSize", status.size().db());
      json.optional("leader", unsigned(status.leader()));
      json.optional("raftIndex", unsigned(status.position().raftIndex()));
      json.optional("raftTerm", unsigned(status.position().raftTerm()));
      json.optional("raftAppliedIndex", unsigned(status.position().appliedIndex()));
      json.optional("errors", status.errors());
      json.optional("dbSizeInUse", status.size().dbInUse());
      json.optional("isLearner", status.isLearner());
      json.optional("storageVersion", status.storageVersion());
      json.optional("dbSizeQuota", status.size().dbQuota());
      json.optional(
          "downgradeInfo", status.downgrade().present() ? downgrade(status.downgrade()) : null);
    };
  }

  private static Struct downgrade(StatusResponse.Downgrade downgrade) {
    return json -> {
      json.optional("enabled", downgrade.enabled());
      json.optional("targetVersion", downgrade.targetVersion());
    };
  }

  @Override
  public void hashKv(List<HashKv> answers) {
    GoJson.print(
        console, slice(answers, one -> at(one.endpoint(), "HashKV", hash(one.response()))));
  }

  private static Struct hash(HashKvResponse hash) {
    return json -> {
      json.field("header", header(hash.header()));
      json.optional("hash", hash.hash());
      json.optional("compact_revision", hash.compactRevision());
      json.optional("hash_revision", hash.hashRevision());
    };
  }

  private static Struct at(String endpoint, String name, Struct response) {
    return json -> {
      json.field("Endpoint", endpoint);
      json.field(name, response);
    };
  }

  @Override
  public void health(List<Health> answers) {
    GoJson.print(console, answers.stream().map(JsonPrinter::health).toList());
  }

  private static Struct health(Health answer) {
    return json -> {
      json.field("endpoint", answer.endpoint());
      json.field("health", answer.healthy());
      json.field("took", GoDuration.format(answer.took()));
      json.optional("error", answer.error());
    };
  }

  @Override
  public void backups(List<EndpointAnswer.Backup> answers) {
    GoJson.print(console, answers.stream().map(BackupText::json).toList());
  }

  @Override
  public void activity(ClusterActivity activity) {
    GoJson.print(console, ActivityJson.of(activity));
  }

  @Override
  public void report(Report report) {
    console.line(report.json().toString());
  }
}
