package dev.etcdj.core.pipeline;

import com.google.protobuf.MessageLite;
import dev.etcdj.core.consensus.propose.Proposal;
import dev.etcdj.core.consensus.propose.ProposalCallback;
import dev.etcdj.core.consensus.read.ReadCallback;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.wire.WireMessage;
import java.util.function.Supplier;

/// The interface through which a [UnaryOperation] handles a call with one request and one response.
/// The call is also the callback for its own proposal or read index. [UnaryLifecycle] implements
/// this interface.
public interface UnaryCall<Q extends MessageLite> extends Call, ProposalCallback, ReadCallback {
  /// The call drops its request when it fails or is closed.
  Q request();

  /// Returns the identity of the authorized caller. If users or roles have changed since the caller
  /// was authorized, this method first authenticates and authorizes the caller again. Otherwise, a
  /// call that has waited for admission could fail only because its auth revision is outdated.
  ///
  /// @throws EtcdException if the caller's token is no longer valid, or the caller has lost the
  ///     permission
  AuthInfo principal();

  /// Runs `read` through [UnaryPermit#execute] and responds with its result, now or later.
  void read(StoreRead read);

  /// Stores the proposal whose result the call waits for, so that the proposal can be canceled if
  /// the client leaves. Does not block.
  void trackProposal(Proposal proposal);

  /// Records that a proposal of this call was applied. From then on, the call never ends with an
  /// error that tells the client to retry. An operation needs to call this only if it proposes with
  /// a callback other than this call.
  void markApplied();

  /// The memory for a response whose size depends on the member's state. A [StoreRead] does not
  /// need it.
  ResponseMemory responseMemory();

  /// Ends the call with a response that consists mostly of objects which the member's state holds
  /// anyway, so that building it is a cheap way to learn its size. If it finds no room, it is
  /// dropped, and built again when its memory is reserved.
  default void replyWhenReserved(Supplier<MessageLite> build) {
    MessageLite response = build.get();
    if (responseMemory().reserve(response.getSerializedSize(), () -> replyWhenReserved(build))) {
      reply(response);
    }
  }

  /// Ends the call with a response, unless it has ended already.
  void reply(WireMessage message);

  /// Ends the call with a large response, unless the call has ended already. Called on a worker
  /// thread, which writes the response itself so that the event loop is not delayed. An exception
  /// from the write becomes the call's error.
  ///
  /// @param paced whether to send the response in chunks, and block the worker thread until the
  ///     client has read the earlier chunks; see [#canPace]
  void replyFromWorker(WireMessage message, boolean paced);

  /// Whether the transport can send a response in chunks, only as fast as the client reads, so that
  /// only a few chunks are in memory at a time. Thread-safe.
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
