package dev.etcdj.client.internal;

import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.ForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A call that reports its outcome to [MemberConnection]. If it times out while it waits for a
/// connection, the failure of the last connection attempt becomes its cause.
final class RoutedCall<Q, R> extends ForwardingClientCall<Q, R> {
  static final CallOptions.Key<RoutedCall<?, ?>> KEY = CallOptions.Key.create("routed-call");

  private final ClientCall<Q, R> call;
  private final boolean needsLeader;

  /// Of a stream that its owner opens again when it breaks; null for any other call.
  private final Context.@Nullable CancellableContext context;

  /// The listener runs in this context. A call that it starts must not end with the stream.
  private final Context ownerContext = Context.current();

  // The picker writes these two fields, and the thread that closes the call reads them.
  private volatile @Nullable MemberConnection member;
  private volatile Status connection = Status.OK;

  RoutedCall(
      MethodDescriptor<Q, R> method,
      CallOptions options,
      Function<CallOptions, ClientCall<Q, R>> newCall) {
    needsLeader = options.getOption(Calls.REQUIRE_LEADER);
    boolean resumes =
        method.getType() == MethodDescriptor.MethodType.BIDI_STREAMING
            && options.getDeadline() == null;
    context = resumes ? ownerContext.withCancellation() : null;
    CallOptions routed = options.withOption(KEY, this);
    if (context == null) {
      call = newCall.apply(routed);
      return;
    }
    Context outer = context.attach();
    try {
      call = newCall.apply(routed);
    } finally {
      context.detach(outer);
    }
  }

  @Override
  protected ClientCall<Q, R> delegate() {
    return call;
  }

  @Override
  public void start(Listener<R> listener, Metadata headers) {
    super.start(
        new SimpleForwardingClientCallListener<>(listener) {
          private boolean hasResponse;

          @Override
          public void onMessage(R message) {
            MemberConnection picked = member;
            if (needsLeader && picked != null) {
              picked.served();
            }
            if (context != null && picked != null && !hasResponse) {
              hasResponse = true;
              register(picked, message);
            }
            ownerContext.run(() -> super.onMessage(message));
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            report(status);
            unregister();
            ownerContext.run(() -> super.onClose(explained(status), trailers));
          }

          @Override
          public void onHeaders(Metadata received) {
            ownerContext.run(() -> super.onHeaders(received));
          }

          @Override
          public void onReady() {
            ownerContext.run(super::onReady);
          }
        },
        headers);
  }

  private void register(MemberConnection picked, R message) {
    long clusterId = 0;
    if (message instanceof WatchResponse response) {
      clusterId = response.getHeader().getClusterId();
    } else if (message instanceof LeaseKeepAliveResponse response) {
      clusterId = response.getHeader().getClusterId();
    }
    if (clusterId != 0) {
      picked.balancer().streams().put(this, clusterId);
    }
  }

  private void unregister() {
    MemberConnection picked = member;
    if (context != null && picked != null) {
      picked.balancer().streams().remove(this);
    }
    abort(); // This releases the context.
  }

  /// Breaks a stream. Unlike `cancel`, it is safe while the stream's owner sends.
  void abort() {
    if (context != null) {
      context.close();
    }
  }

  void routedTo(MemberConnection picked) {
    member = picked;
    connection = Status.OK;
  }

  /// @param why OK while the first connection attempt is running
  void notConnected(Status why) {
    if (!why.isOk()) {
      connection = why;
    }
  }

  void avoidMember() {
    MemberConnection picked = member;
    if (picked != null) {
      picked.failed();
    }
  }

  private void report(Status status) {
    MemberConnection picked = member;
    if (picked == null) {
      return;
    }
    if (status.isOk()) {
      picked.succeeded();
      return;
    }
    EtcdException error = Errors.of(status);
    if (error.code() == RpcError.Code.UNAVAILABLE
        || error.code() == RpcError.Code.DEADLINE_EXCEEDED
        || Errors.isMemberRefusal(error)) {
      picked.failed();
    }
    if (Errors.is(error, RpcError.NO_LEADER) || Errors.is(error, RpcError.MEMBER_CANNOT_SERVE)) {
      picked.refused();
    }
  }

  private Status explained(Status status) {
    Status why = connection;
    return status.getCode() == Status.Code.DEADLINE_EXCEEDED && !why.isOk()
        ? status.withCause(Objects.requireNonNullElseGet(why.getCause(), why::asException))
        : status;
  }
}
