package dev.etcdj.core.pipeline;

import com.google.protobuf.MessageLite;

/// How an RPC that sends a stream of messages is served.
public abstract non-sealed class StreamOperation<Q extends MessageLite> extends Operation<Q> {
  private final boolean takesOneRequest;

  /// @param takesOneRequest whether the caller sends one request, or a stream of them
  protected StreamOperation(
      String name, Q example, LearnerPolicy learners, boolean takesOneRequest) {
    super(name, example, learners);
    this.takesOneRequest = takesOneRequest;
  }

  /// Whether the caller sends one request, or a stream of them.
  public final boolean takesOneRequest() {
    return takesOneRequest;
  }

  /// Whether the stream is of no use while this member applies no entries.
  public boolean needsEntries() {
    return true;
  }

  /// Begins to serve a stream that was admitted.
  ///
  /// @param access for its requests
  protected abstract StreamHandler<Q> open(StreamCall call, Access access);
}
