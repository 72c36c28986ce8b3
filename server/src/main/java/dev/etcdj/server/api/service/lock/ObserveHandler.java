package dev.etcdj.server.api.service.lock;

import com.google.protobuf.ByteString;
import dev.etcdj.core.pipeline.StreamCall;
import dev.etcdj.core.pipeline.StreamHandler;
import dev.etcdj.proto.v3electionpb.LeaderRequest;
import dev.etcdj.proto.v3electionpb.LeaderResponse;
import dev.etcdj.proto.wire.WireMessage;
import dev.etcdj.server.admission.Admission;
import dev.etcdj.server.api.concurrency.LeaderObserver;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// One `Observe` stream. For a client that does not read only the newest leader is kept (CONC-48).
final class ObserveHandler implements StreamHandler<LeaderRequest>, LeaderObserver.Listener {
  private final InProcessClient client;
  private final StreamCall call;
  private @Nullable LeaderObserver observer;
  private @Nullable LeaderResponse newest;

  /// Whether a large value was dropped, because it could not be sent. The leader is read again when
  /// there is room.
  private boolean paused;

  private ByteString name = ByteString.EMPTY;

  ObserveHandler(InProcessClient client, StreamCall call) {
    this.client = client;
    this.call = call;
    call.request(1);
  }

  @Override
  public void onRequest(LeaderRequest request) {
    name = request.getName();
    observe();
  }

  private void observe() {
    LeaderObserver begun = new LeaderObserver(client, name, this);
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
    if (leader == null) {
      return;
    }
    if (!paused
        && call.isReady()
        && call.permit().flowControl().reserve(leader.getSerializedSize())) {
      newest = null;
      call.send(WireMessage.of(leader));
    } else if (paused || leader.getSerializedSize() > Admission.UNCOUNTED_BYTES) {
      newest = null;
      paused = true;
      Objects.requireNonNull(observer).close();
    }
  }

  private void resume() {
    if (paused && !call.hasEnded()) {
      paused = false;
      observe();
    } else {
      sendNewest();
    }
  }

  @Override
  public void onReady() {
    call.loop().enqueue(this::resume);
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
