/// The Java client of etcd and etcd-j. Start with `dev.etcdj.client.Client`.
module dev.etcdj.client {
  requires transitive dev.etcdj.proto;
  requires io.grpc.netty;
  requires io.netty.buffer;
  requires io.netty.common;
  requires io.netty.handler;
  requires io.netty.transport;
  requires java.naming;
  // gRPC's own needs: its modules have no descriptors that could name them.
  requires io.grpc.util;
  requires io.netty.codec.http2;
  requires static transitive org.jspecify;
  requires static io.opentelemetry.api;
  requires static io.opentelemetry.context;
  requires static micrometer.core;

  exports dev.etcdj.client;
  exports dev.etcdj.client.auth;
  exports dev.etcdj.client.blocking;
  exports dev.etcdj.client.cluster;
  exports dev.etcdj.client.concurrency;
  exports dev.etcdj.client.kv;
  exports dev.etcdj.client.lease;
  exports dev.etcdj.client.maintenance;
  exports dev.etcdj.client.telemetry;
  exports dev.etcdj.client.transport;
  exports dev.etcdj.client.watch;
}
