package dev.etcdj.core.pipeline;

import com.google.protobuf.MessageLite;

/// The implementation of an RPC that sends a stream of messages.
public abstract non-sealed class StreamOperation<Q extends MessageLite> extends Operation<Q> {
  private final boolean takesOneRequest;

  /// @param takesOneRequest true for a server-streaming RPC, false for a bidirectional one
  protected StreamOperation(
      String name, Q requestPrototype, LearnerPolicy learnerPolicy, boolean takesOneRequest) {
    super(name, requestPrototype, learnerPolicy);
    this.takesOneRequest = takesOneRequest;
  }

  /// Whether the client sends a single request rather than a stream of requests.
  public final boolean takesOneRequest() {
    return takesOneRequest;
  }

  /// Whether the stream can make progress only while this member applies entries. It is false for
  /// lease keepalives, so a member that is shedding its clients still serves keepalives.
  public boolean dependsOnApply() {
    return true;
  }

  /// Creates the handler for a stream that was admitted.
  ///
  /// @param access authenticates and authorizes the stream's requests
  protected abstract StreamHandler<Q> open(StreamCall call, Access access);
}
