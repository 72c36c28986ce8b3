/// The wire contract: generated messages and services of the public API, and of what members log
/// and exchange.
///
/// `etcd.j.core` and `etcd.j.server` are automatic modules, which the compiler does not see here.
@SuppressWarnings("module")
module dev.etcdj.proto {
  requires transitive com.google.protobuf;
  requires transitive io.grpc;
  requires transitive io.grpc.stub;
  requires transitive io.grpc.protobuf;
  requires static transitive com.google.errorprone.annotations;
  requires static transitive org.jspecify;
  requires com.google.common;
  requires java.naming;

  exports dev.etcdj.proto.authpb;
  exports dev.etcdj.proto.check;
  exports dev.etcdj.proto.etcdjpb;
  exports dev.etcdj.proto.etcdserverpb;
  exports dev.etcdj.proto.leasepb;
  exports dev.etcdj.proto.membershippb;
  exports dev.etcdj.proto.mvccpb;
  exports dev.etcdj.proto.raftpb;
  exports dev.etcdj.proto.snappb;
  exports dev.etcdj.proto.versionpb;
  exports dev.etcdj.proto.status;
  exports dev.etcdj.proto.v3electionpb;
  exports dev.etcdj.proto.v3lockpb;
  exports dev.etcdj.proto.walpb;
  exports dev.etcdj.proto.files to
      dev.etcdj.mvcc,
      dev.etcdj.wal,
      etcd.j.server;
  exports dev.etcdj.proto.host to
      dev.etcdj.client,
      etcd.j.server;
  exports dev.etcdj.proto.x509 to
      dev.etcdj.client,
      etcd.j.server;
  exports dev.etcdj.proto.text to
      dev.etcdj.mvcc,
      etcd.j.core,
      etcd.j.server;
  exports dev.etcdj.proto.wire to
      dev.etcdj.client,
      dev.etcdj.mvcc,
      etcd.j.core,
      etcd.j.server;
}
