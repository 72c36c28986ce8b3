package dev.etcdj.server.api.service;

import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.server.cluster.lease.LeaseRenewals;
import dev.etcdj.server.consensus.read.ReadCallback;
import dev.etcdj.server.statemachine.wire.KeepAliveReply;
import org.jspecify.annotations.Nullable;

/// One `LeaseKeepAlive` stream: one request under way, the next is taken when it is answered and
/// the client has room for the answer (LEASE-40).
final class KeepAliveHandler
    implements StreamHandler<LeaseKeepAliveRequest>, LeaseRenewals.KeepAliveCallback, ReadCallback {
  private final LeaseOperations.KeepAlive operation;
  private final ServiceContext context;
  private final StreamCall call;
  private final Access access;
  private boolean halfClosed;
  private boolean wantsRequest;

  // The request under way, and its header when its renewal has begun.
  private @Nullable LeaseKeepAliveRequest request;
  private byte[] header = {};

  KeepAliveHandler(
      LeaseOperations.KeepAlive operation, ServiceContext context, StreamCall call, Access access) {
    this.operation = operation;
    this.context = context;
    this.call = call;
    this.access = access;
    call.request(1);
  }

  @Override
  public void onRequest(LeaseKeepAliveRequest received) {
    request = received;
    renew(received);
  }

  private void renew(LeaseKeepAliveRequest received) {
    if (access.permits(operation, received, call, this)) {
      // Before the renewal: no client sees a lease renewed at a revision at which it was gone
      // already (LEASE-44).
      header = context.headers().encode(context.stores().kv().revision());
      context.leases().keepAlive(received.getID(), this);
    }
  }

  /// The caller can be recognised now.
  @Override
  public void ready() {
    call.loop()
        .execute(
            () -> {
              if (request != null && !call.hasEnded()) {
                renew(request);
              }
            });
  }

  @Override
  public void renewed(long ttlSeconds) {
    call.loop().execute(() -> answer(ttlSeconds));
  }

  @Override
  public void failed(EtcdException why) {
    call.failed(why);
  }

  private void answer(long ttlSeconds) {
    LeaseKeepAliveRequest answered = request;
    if (call.hasEnded() || answered == null) {
      return;
    }
    request = null;
    call.send(new KeepAliveReply(header, answered.getID(), ttlSeconds));
    if (halfClosed) {
      call.complete();
    } else if (call.isReady()) {
      call.request(1);
    } else {
      wantsRequest = true;
    }
  }

  @Override
  public void onReady() {
    if (wantsRequest) {
      wantsRequest = false;
      call.request(1);
    }
  }

  @Override
  public void onHalfClose() {
    halfClosed = true;
    if (request == null) {
      call.complete();
    }
  }
}
