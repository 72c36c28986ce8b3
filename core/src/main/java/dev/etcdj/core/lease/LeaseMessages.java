package dev.etcdj.core.lease;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.etcdj.core.lease.LeaseOutcome.Found;
import dev.etcdj.core.lease.LeaseOutcome.NotFound;
import dev.etcdj.core.lease.LeaseOutcome.Unavailable;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.etcdj.proto.etcdserverpb.ResponseHeader;
import dev.etcdj.proto.leasepb.LeaseInternalRequest;
import dev.etcdj.proto.leasepb.LeaseInternalResponse;
import dev.etcdj.proto.status.RpcError;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;

/// Encodes and decodes the HTTP bodies of the lease requests that followers forward to the leader
/// ([LeaseRoutes]). The routes that etcd also has use protobuf (LEASE-90..92). A batch of
/// keepalives is a sequence of big-endian `long`s:
///
/// ```text
/// request    the ID of each lease
/// response   for each ID in order: the TTL in seconds, -1 for "retry", or -2 for "not found"
/// ```
final class LeaseMessages {
  static final int MAX_BATCH_LEASES = 1_024;

  private static final long RETRY = -1;
  private static final long NOT_FOUND = -2;

  private LeaseMessages() {}

  static byte[] text(String text) {
    return (text + "\n").getBytes(StandardCharsets.UTF_8);
  }

  static byte[] encodeBatch(List<Long> numbers) {
    ByteBuffer body = ByteBuffer.allocate(numbers.size() * Long.BYTES);
    numbers.forEach(body::putLong);
    return body.array();
  }

  static boolean isBatch(byte[] body) {
    return body.length % Long.BYTES == 0 && body.length <= MAX_BATCH_LEASES * Long.BYTES;
  }

  static List<Long> decodeBatch(byte[] batch) {
    return LongStream.generate(ByteBuffer.wrap(batch)::getLong)
        .limit(batch.length / Long.BYTES)
        .boxed()
        .toList();
  }

  static long batchCode(LeaseOutcome<Renewal> outcome) {
    return switch (outcome) {
      case Found<Renewal>(Renewal renewal) -> renewal.ttlSeconds();
      case NotFound<Renewal> _ -> NOT_FOUND;
      case Unavailable<Renewal> _ -> RETRY;
    };
  }

  static List<LeaseOutcome<Renewal>> batchOutcomes(
      int status, byte[] body, int leases, long sentNanos) {
    if (status != 200 || body.length != leases * Long.BYTES) {
      return Collections.nCopies(leases, failed());
    }
    return decodeBatch(body).stream().map(code -> renewal(code, sentNanos)).toList();
  }

  private static LeaseOutcome<Renewal> renewal(long code, long sentNanos) {
    if (code > 0) {
      return new Found<>(new Renewal(code, sentNanos));
    }
    return code == NOT_FOUND ? new NotFound<>() : failed();
  }

  static byte[] keepAliveRequest(long id) {
    return LeaseKeepAliveRequest.newBuilder().setID(id).build().toByteArray();
  }

  static byte[] keepAliveResponse(long id, long ttlSeconds) {
    return LeaseKeepAliveResponse.newBuilder().setID(id).setTTL(ttlSeconds).build().toByteArray();
  }

  static LeaseOutcome<Renewal> keepAliveOutcome(int status, byte[] body, long sentNanos) {
    if (status != 200) {
      return status == 404 ? new NotFound<>() : failed();
    }
    try {
      return renewal(LeaseKeepAliveResponse.parseFrom(body).getTTL(), sentNanos);
    } catch (InvalidProtocolBufferException e) {
      return failed();
    }
  }

  static byte[] timeToLiveRequest(long id, boolean withKeys) {
    return LeaseInternalRequest.newBuilder()
        .setLeaseTimeToLiveRequest(LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(withKeys))
        .build()
        .toByteArray();
  }

  /// Encodes the response to a forwarded time-to-live query. The response includes an empty
  /// `ResponseHeader`, because an etcd follower crashes if the header is missing.
  static byte[] timeToLiveResponse(long id, Lessor.TimeToLive lease) {
    return LeaseInternalResponse.newBuilder()
        .setLeaseTimeToLiveResponse(
            LeaseTimeToLiveResponse.newBuilder()
                .setHeader(ResponseHeader.getDefaultInstance())
                .setID(id)
                .setTTL(lease.remainingSeconds())
                .setGrantedTTL(lease.ttlSeconds())
                .addAllKeys(lease.keys()))
        .build()
        .toByteArray();
  }

  static LeaseOutcome<Lessor.TimeToLive> timeToLiveOutcome(int status, byte[] body) {
    if (status != 200) {
      return status == 404 ? new NotFound<>() : failed();
    }
    try {
      var lease = LeaseInternalResponse.parseFrom(body).getLeaseTimeToLiveResponse();
      return new Found<>(
          new Lessor.TimeToLive(
              true, true, lease.getGrantedTTL(), lease.getTTL(), lease.getKeysList()));
    } catch (InvalidProtocolBufferException e) {
      return failed();
    }
  }

  private static <T> LeaseOutcome<T> failed() {
    return new Unavailable<>(RpcError.TIMEOUT);
  }
}
