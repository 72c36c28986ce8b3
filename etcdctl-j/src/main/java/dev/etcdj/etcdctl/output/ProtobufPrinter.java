package dev.etcdj.etcdctl.output;

import com.google.protobuf.MessageLite;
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
import dev.etcdj.client.maintenance.Alarm;
import dev.etcdj.client.maintenance.AlarmResponse;
import dev.etcdj.client.maintenance.DowngradeResponse;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.proto.etcdserverpb.AlarmMember;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.proto.etcdserverpb.AuthEnableResponse;
import dev.etcdj.proto.etcdserverpb.AuthRoleGetResponse;
import dev.etcdj.proto.etcdserverpb.AuthRoleListResponse;
import dev.etcdj.proto.etcdserverpb.AuthUserGetResponse;
import dev.etcdj.proto.etcdserverpb.AuthUserListResponse;
import dev.etcdj.proto.etcdserverpb.DeleteRangeResponse;
import dev.etcdj.proto.etcdserverpb.Member;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.etcdserverpb.ResponseHeader;
import dev.etcdj.proto.etcdserverpb.ResponseOp;

/// The message's bytes as they are on the wire, without a newline.
final class ProtobufPrinter extends Printer {
  private final Console console;

  ProtobufPrinter(Console console) {
    super("protobuf");
    this.console = console;
  }

  @Override
  public void put(PutResponse response) {
    print(wire(response));
  }

  @Override
  public void get(GetResponse response, View view) {
    print(wire(response));
  }

  @Override
  public void delete(DeleteResponse response) {
    print(wire(response));
  }

  @Override
  public void txn(TxnResponse response) {
    print(wire(response));
  }

  @Override
  public void members(MemberListResponse response) {
    var wire =
        dev.etcdj.proto.etcdserverpb.MemberListResponse.newBuilder()
            .setHeader(wire(response.header()));
    response.members().forEach(member -> wire.addMembers(wire(member)));
    print(wire.build());
  }

  @Override
  public void memberAdded(MemberAddResponse response) {
    var wire =
        dev.etcdj.proto.etcdserverpb.MemberAddResponse.newBuilder()
            .setHeader(wire(response.header()))
            .setMember(wire(response.member()));
    response.members().forEach(member -> wire.addMembers(wire(member)));
    print(wire.build());
  }

  @Override
  public void membersChanged(MemberListResponse response, String line) {
    members(response);
  }

  /// All answers to changes have their header in the same field, and nothing else.
  @Override
  public void changed(dev.etcdj.client.transport.ResponseHeader header, String line) {
    AuthEnableResponse.Builder wire = AuthEnableResponse.newBuilder();
    if (!header.equals(dev.etcdj.client.transport.ResponseHeader.NONE)) {
      wire.setHeader(wire(header));
    }
    print(wire.build());
  }

  @Override
  public void leaderMoved(dev.etcdj.client.transport.ResponseHeader header, String line) {
    changed(header, line);
  }

  @Override
  public void authStatus(AuthStatusResponse response) {
    print(
        dev.etcdj.proto.etcdserverpb.AuthStatusResponse.newBuilder()
            .setHeader(wire(response.header()))
            .setEnabled(response.enabled())
            .setAuthRevision(response.authRevision())
            .build());
  }

  @Override
  public void user(String name, UserResponse response) {
    print(
        AuthUserGetResponse.newBuilder()
            .setHeader(wire(response.header()))
            .addAllRoles(response.roles())
            .build());
  }

  @Override
  public void users(UserListResponse response) {
    print(
        AuthUserListResponse.newBuilder()
            .setHeader(wire(response.header()))
            .addAllUsers(response.users())
            .build());
  }

  @Override
  public void role(String name, RoleResponse response) {
    AuthRoleGetResponse.Builder wire =
        AuthRoleGetResponse.newBuilder().setHeader(wire(response.header()));
    for (RolePermission permission : response.permissions()) {
      wire.addPerm(
          dev.etcdj.proto.authpb.Permission.newBuilder()
              .setPermTypeValue(permission.access().ordinal())
              .setKey(permission.range().key())
              .setRangeEnd(permission.range().end()));
    }
    print(wire.build());
  }

  @Override
  public void roles(RoleListResponse response) {
    print(
        AuthRoleListResponse.newBuilder()
            .setHeader(wire(response.header()))
            .addAllRoles(response.roles())
            .build());
  }

  @Override
  public void alarms(AlarmResponse response) {
    var wire = dev.etcdj.proto.etcdserverpb.AlarmResponse.newBuilder();
    if (!response.header().equals(dev.etcdj.client.transport.ResponseHeader.NONE)) {
      wire.setHeader(wire(response.header()));
    }
    for (Alarm alarm : response.alarms()) {
      wire.addAlarms(
          AlarmMember.newBuilder()
              .setMemberID(alarm.memberId())
              .setAlarm(AlarmType.valueOf(alarm.type())));
    }
    print(wire.build());
  }

  @Override
  public void downgrade(DowngradeResponse response, String line) {
    print(
        dev.etcdj.proto.etcdserverpb.DowngradeResponse.newBuilder()
            .setHeader(wire(response.header()))
            .setVersion(response.version())
            .build());
  }

  private void print(MessageLite message) {
    console.message(message);
  }

  private static ResponseHeader wire(dev.etcdj.client.transport.ResponseHeader header) {
    return ResponseHeader.newBuilder()
        .setClusterId(header.clusterId())
        .setMemberId(header.memberId())
        .setRevision(header.revision())
        .setRaftTerm(header.raftTerm())
        .build();
  }

  private static Member wire(ClusterMember member) {
    return Member.newBuilder()
        .setID(member.id())
        .setName(member.name())
        .addAllPeerURLs(member.peerUrls())
        .addAllClientURLs(member.clientUrls())
        .setIsLearner(member.isLearner())
        .build();
  }

  private static dev.etcdj.proto.etcdserverpb.PutResponse wire(PutResponse response) {
    var wire =
        dev.etcdj.proto.etcdserverpb.PutResponse.newBuilder().setHeader(wire(response.header()));
    if (response.prevKv() != null) {
      wire.setPrevKv(wire(response.prevKv()));
    }
    return wire.build();
  }

  private static RangeResponse wire(GetResponse response) {
    RangeResponse.Builder wire =
        RangeResponse.newBuilder()
            .setHeader(wire(response.header()))
            .setMore(response.more())
            .setCount(response.count());
    response.kvs().forEach(pair -> wire.addKvs(wire(pair)));
    return wire.build();
  }

  private static DeleteRangeResponse wire(DeleteResponse response) {
    DeleteRangeResponse.Builder wire =
        DeleteRangeResponse.newBuilder()
            .setHeader(wire(response.header()))
            .setDeleted(response.deleted());
    response.prevKvs().forEach(pair -> wire.addPrevKvs(wire(pair)));
    return wire.build();
  }

  private static dev.etcdj.proto.etcdserverpb.TxnResponse wire(TxnResponse response) {
    var wire =
        dev.etcdj.proto.etcdserverpb.TxnResponse.newBuilder()
            .setHeader(wire(response.header()))
            .setSucceeded(response.succeeded());
    for (OpResponse op : response.responses()) {
      ResponseOp.Builder one = ResponseOp.newBuilder();
      switch (op) {
        case GetResponse get -> one.setResponseRange(wire(get));
        case PutResponse put -> one.setResponsePut(wire(put));
        case DeleteResponse delete -> one.setResponseDeleteRange(wire(delete));
        case TxnResponse txn -> one.setResponseTxn(wire(txn));
      }
      wire.addResponses(one);
    }
    return wire.build();
  }

  private static dev.etcdj.proto.mvccpb.KeyValue wire(KeyValue pair) {
    return dev.etcdj.proto.mvccpb.KeyValue.newBuilder()
        .setKey(pair.key())
        .setCreateRevision(pair.createRevision())
        .setModRevision(pair.modRevision())
        .setVersion(pair.version())
        .setValue(pair.value())
        .setLease(pair.lease())
        .build();
  }
}
