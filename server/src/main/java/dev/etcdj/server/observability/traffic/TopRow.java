package dev.etcdj.server.observability.traffic;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdjpb.TopEntry;

/// The figures of one name over the window; see [TopEntry].
record TopRow(
    long reads,
    long writes,
    long requestBytes,
    long responseBytes,
    long recentRequests,
    long recentBytes,
    boolean estimated,
    String example) {

  long requests() {
    return reads + writes;
  }

  long bytes() {
    return requestBytes + responseBytes;
  }

  /// Adds the figures, and keeps the example of the row with more bytes.
  TopRow plus(TopRow other) {
    return new TopRow(
        reads + other.reads,
        writes + other.writes,
        requestBytes + other.requestBytes,
        responseBytes + other.responseBytes,
        recentRequests + other.recentRequests,
        recentBytes + other.recentBytes,
        estimated || other.estimated,
        bytes() >= other.bytes() ? example : other.example);
  }

  TopEntry.Builder toEntry(ByteString name, boolean sampled) {
    return TopEntry.newBuilder()
        .setName(name)
        .setReads(reads)
        .setWrites(writes)
        .setRequestBytes(requestBytes)
        .setResponseBytes(responseBytes)
        .setRecentRequests(recentRequests)
        .setRecentBytes(recentBytes)
        .setEstimated(estimated || sampled)
        .setExample(example);
  }
}
