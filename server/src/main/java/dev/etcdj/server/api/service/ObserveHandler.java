package dev.etcdj.server.api.service;

import dev.etcdj.proto.v3electionpb.LeaderRequest;
import dev.etcdj.proto.v3electionpb.LeaderResponse;
import dev.etcdj.server.api.concurrency.LeaderObserver;
import dev.etcdj.server.statemachine.wire.WireMessage;
import org.jspecify.annotations.Nullable;

/// One `Observe` stream. For a client that does not read only the newest leader is kept (CONC-48).
final class ObserveHandler implements StreamHandler<LeaderRequest>, LeaderObserver.Listener {
  private final InProcessClient client;
  private final StreamCall call;
  private @Nullable LeaderObserver observer;
  private @Nullable LeaderResponse newest;

  ObserveHandler(InProcessClient client, StreamCall call) {
    this.client = client;
    this.call = call;
    call.request(1);
  }

  @Override
  public void onRequest(LeaderRequest request) {
    LeaderObserver begun = new LeaderObserver(client, request.getName(), this);
    observer = begun;
    begun.start();
  }

  @Override
  public void onHalfClose() {}

  @Override
  public void leader(LeaderResponse leader) {
    newest = leader;
    sendNewest();
  }

  private void sendNewest() {
    LeaderResponse leader = newest;
    if (leader != null && call.isReady()) {
      newest = null;
      call.send(WireMessage.of(leader));
    }
  }

  @Override
  public void onReady() {
    call.loop().enqueue(this::sendNewest);
  }

  /// Without an error (CONC-49).
  @Override
  public void ended() {
    call.complete();
  }

  @Override
  public void onEnd() {
    newest = null;
    if (observer != null) {
      observer.close();
    }
  }
}
