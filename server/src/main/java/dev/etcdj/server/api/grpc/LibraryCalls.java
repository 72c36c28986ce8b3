package dev.etcdj.server.api.grpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.refusal.RefusalReason;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.admission.Account;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.admission.RequestClass;
import dev.etcdj.server.admission.memory.MemoryBudget;
import dev.etcdj.server.transport.call.LoopScheduler;
import dev.etcdj.server.transport.call.Statuses;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// The calls of gRPC's own services, of which some last until their clients end them, for when the
/// server has to. As many entries as there are calls.
final class LibraryCalls implements ServerInterceptor {
  private final Set<Tracked<?, ?>> open = ConcurrentHashMap.newKeySet();

  // Written by who ends the member, read by the loops on which calls begin.
  private volatile boolean draining;

  private final Admission admission;

  LibraryCalls(Admission admission) {
    this.admission = admission;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    Tracked<Q, R> tracked = new Tracked<>(call);
    Account.Owner owner =
        _ -> {
          EtcdException refusal = admission.record(RefusalReason.OPEN_CALLS.exception());
          tracked.close(Statuses.of(refusal), new Metadata());
          return MemoryBudget.CALL_BYTES + CallMetadata.tokenBytes(headers) + tracked.requestBytes;
        };
    Account account;
    try {
      account =
          admission.acquire(
              RequestClass.CONTROL,
              CallMetadata.connectionCalls(call),
              LoopScheduler.current()::enqueue,
              owner);
      account.addOrRefuse(CallMetadata.tokenBytes(headers));
    } catch (EtcdException refusal) {
      call.close(Statuses.of(admission.record(refusal)), new Metadata());
      return new ServerCall.Listener<>() {};
    }
    open.add(tracked);
    ServerCall.Listener<Q> listener = next.startCall(tracked, headers);
    // drain() may have looked before.
    if (draining) {
      tracked.stop();
    }
    return new SimpleForwardingServerCallListener<>(listener) {
      /// A health watch keeps the name that it was asked for, and reflection its last request.
      @Override
      public void onMessage(Q message) {
        // A character of a string may take two bytes.
        long more =
            Math.max(0, 2L * ((MessageLite) message).getSerializedSize() - tracked.requestBytes);
        if (account.tryAdd(more)) {
          tracked.requestBytes += more;
          super.onMessage(message);
        } else {
          var _ = owner.shed(more);
        }
      }

      @Override
      public void onComplete() {
        open.remove(tracked);
        account.close();
        super.onComplete();
      }

      @Override
      public void onCancel() {
        open.remove(tracked);
        account.close();
        super.onCancel();
      }
    };
  }

  /// Ends all of them, and each that still comes. Any thread.
  void drain() {
    draining = true;
    open.forEach(Tracked::stop);
  }

  /// A call that two may end: its service, and who stops the server. Whoever comes second is not
  /// heard.
  private static final class Tracked<Q, R> extends SimpleForwardingServerCall<Q, R> {
    @GuardedBy("this")
    private boolean ended;

    /// What the account holds for its largest request. The loop of the call owns it.
    private long requestBytes;

    Tracked(ServerCall<Q, R> call) {
      super(call);
    }

    void stop() {
      close(Statuses.of(RpcError.STOPPED.exception()), new Metadata());
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
      if (!ended) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public synchronized void sendMessage(R message) {
      if (!ended) {
        super.sendMessage(message);
      }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      if (!ended) {
        ended = true;
        super.close(status, trailers);
      }
    }
  }
}
