package dev.etcdj.server.api.grpc;

import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// What a stream receives, in order.
final class Received<Q, R> implements ClientResponseObserver<Q, R> {
  final LinkedBlockingQueue<R> messages = new LinkedBlockingQueue<>();
  final LinkedBlockingQueue<Status> end = new LinkedBlockingQueue<>();
  private final boolean pull;
  ClientCallStreamObserver<Q> requests;

  Received(boolean pull) {
    this.pull = pull;
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<Q> stream) {
    requests = stream;
    if (pull) {
      stream.disableAutoRequestWithInitial(1);
    }
  }

  @Override
  public void onNext(R value) {
    messages.add(value);
  }

  @Override
  public void onError(Throwable t) {
    end.add(Status.fromThrowable(t));
  }

  @Override
  public void onCompleted() {
    end.add(Status.OK);
  }

  R next() throws InterruptedException {
    R message = messages.poll(10, TimeUnit.SECONDS);
    if (message == null) {
      throw new AssertionError("nothing came; stream end " + end.peek());
    }
    return message;
  }
}
