package dev.etcdj.core.pipeline;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.propose.Proposal;
import dev.etcdj.core.consensus.propose.ProposalCallback;
import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;

/// A call with one request and one response, as its operation sees it. It is also the callback of
/// its own proposal or read, so that waiting costs no object. [UnaryLifecycle] implements it.
public interface UnaryCall<Q extends MessageLite> extends Call, ProposalCallback, ReadCallback {
  /// The request.
  Q request();

  /// The request as it came in.
  byte[] requestBytes();

  /// The authorized caller. If users or roles have changed while the call waited, it is checked
  /// again, so that a wait for capacity does not make its auth revision stale.
  ///
  /// @throws EtcdException if the caller has lost its token or its permission
  AuthInfo principal();

  /// Responds with the result of `read`, now or later.
  void read(StoreRead read);

  /// Takes note of the proposal whose answer the call waits for: it is given up when the caller
  /// is gone.
  void waitsFor(Proposal proposal);

  /// Records that a write of this call was applied, for an operation that takes the result of its
  /// proposal itself. From here on no error tells the client to try again.
  void markApplied();

  /// Ends the call with its reply; a call that has ended already stays as it is.
  void reply(WireMessage message);

  /// Ends the call with a reply that is written on this thread, off the call's loop: for long
  /// ones. A call that has ended already stays as it is. What writing throws is the call's error.
  ///
  /// @param paced whether this thread waits for the client after each piece; see [#canPace]
  void replyHere(WireMessage message, boolean paced);

  /// Whether the transport can send a response at the client's pace, a few pieces at a time. Any
  /// thread.
  default boolean canPace() {
    return false;
  }

  /// As [#reply], with a generated message.
  default void reply(MessageLite message) {
    reply(WireMessage.of(message));
  }

  @Override
  void failed(EtcdException why);
}
