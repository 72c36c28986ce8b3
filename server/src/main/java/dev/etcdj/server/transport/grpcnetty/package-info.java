/// Every use of grpc-java's internal API and of its undocumented behaviour (ADR 19).
///
/// Read in this order: [dev.etcdj.server.transport.grpcnetty.GrpcCodec] (one connection's HTTP/2
/// codec), [dev.etcdj.server.transport.grpcnetty.RawMetadata] (headers as bytes),
/// [dev.etcdj.server.transport.grpcnetty.KeptHeaders] (which of them a call keeps),
/// [dev.etcdj.server.transport.grpcnetty.PackedMessages] with
/// [dev.etcdj.server.transport.grpcnetty.MessageBuffers] (several messages in one write),
/// `MessageWrites` with `MessageFrames` (one message in each DATA frame).
/// Everything runs on a connection's event loop.
///
/// `GrpcContractTest` states each assumption, and fails on an upgrade of grpc-java that breaks one.
@NullMarked
package dev.etcdj.server.transport.grpcnetty;

import org.jspecify.annotations.NullMarked;
