package dev.etcdj.client.internal;

import dev.etcdj.client.transport.CallObserver;
import dev.etcdj.proto.status.EtcdException;
import io.grpc.ClientCall;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reports one call to all observers. A client without observers does not load this class.
final class ObservedCall {
  private final List<CallObserver.Observation> observations;

  ObservedCall(List<CallObserver> observers, MethodDescriptor<?, ?> method) {
    observations =
        observers.stream().map(observer -> observer.start(method.getFullMethodName())).toList();
  }

  /// Observes `stream` from its start to its end.
  static <Q, R> ClientCall<Q, R> stream(
      List<CallObserver> observers, MethodDescriptor<Q, R> method, ClientCall<Q, R> stream) {
    return new SimpleForwardingClientCall<>(stream) {
      @Override
      public void start(Listener<R> listener, Metadata headers) {
        ObservedCall observed = new ObservedCall(observers, method);
        observed.addHeaders(headers);
        super.start(
            new SimpleForwardingClientCallListener<>(listener) {
              @Override
              public void onClose(Status status, Metadata trailers) {
                super.onClose(status, trailers);
                observed.end(status.isOk() ? null : Errors.of(status));
              }
            },
            headers);
      }
    };
  }

  void addHeaders(Metadata headers) {
    for (CallObserver.Observation observation : observations) {
      observation.addHeaders(
          (name, value) ->
              headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value));
    }
  }

  void retry(EtcdException error) {
    observations.forEach(observation -> observation.retry(error));
  }

  void end(@Nullable Throwable failure) {
    EtcdException error = failure == null ? null : Errors.of(failure);
    observations.forEach(observation -> observation.end(error));
  }
}
