package dev.etcdj.core.pipeline;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.propose.Proposal;
import dev.etcdj.core.consensus.propose.ProposalCallback;
import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;

/// A call with one request and one response, as its operation sees it. It is also the callback of
/// its own proposal or read, so a wait allocates no object. [UnaryLifecycle] implements it.
public interface UnaryCall<Q extends MessageLite> extends Call, ProposalCallback, ReadCallback {
  Q request();

  /// The serialized request, as the client sent it.
  byte[] requestBytes();

  /// The authorized caller. If users or roles have changed while the call waited, it is checked
  /// again, so that a wait for capacity does not make its auth revision stale.
  ///
  /// @throws EtcdException if the caller has lost its token or its permission
  AuthInfo principal();

  /// Runs `read` through [UnaryPermit#execute] and responds with its result, now or later.
  void read(StoreRead read);

  /// Records the proposal whose result the call waits for, so that it can be canceled if the client
  /// leaves. Does not block.
  void trackProposal(Proposal proposal);

  /// Records that a write of this call was applied. An operation calls this if it receives the
  /// result of its proposal through its own callback. After this, the call never ends with an error
  /// that tells the client to retry.
  void markApplied();

  /// Ends the call with a response, unless it has ended already.
  void reply(WireMessage message);

  /// Ends the call with a large response, unless it has ended already. It is called on a worker
  /// thread, which writes the response itself so that the event loop is not delayed. An exception
  /// from the write becomes the call's error.
  ///
  /// @param paced whether this thread waits for the client after each chunk; see [#canPace]
  void replyFromWorker(WireMessage message, boolean paced);

  /// Whether the transport can send a response at the client's pace, a few chunks at a time.
  /// Thread-safe.
  default boolean canPace() {
    return false;
  }

  /// Ends the call with a protobuf message as its response.
  default void reply(MessageLite message) {
    reply(WireMessage.of(message));
  }

  @Override
  void failed(EtcdException error);
}
