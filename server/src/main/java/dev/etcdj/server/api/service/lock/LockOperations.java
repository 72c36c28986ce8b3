package dev.etcdj.server.api.service.lock;

import dev.etcdj.proto.v3lockpb.LockRequest;
import dev.etcdj.proto.v3lockpb.LockResponse;
import dev.etcdj.proto.v3lockpb.UnlockRequest;
import dev.etcdj.proto.v3lockpb.UnlockResponse;
import dev.etcdj.server.api.concurrency.Locks;
import dev.etcdj.server.api.concurrency.Pending;

/// `v3lockpb.Lock`.
public final class LockOperations {
  private LockOperations() {}

  public static final class Lock extends ComposedOperation<LockRequest, LockResponse> {
    public Lock(InProcessClient.Api api) {
      super("v3lockpb.Lock/Lock", LockRequest.getDefaultInstance(), api);
    }

    @Override
    Pending<LockResponse> compose(InProcessClient client, LockRequest request) {
      return Locks.lock(client, request);
    }
  }

  public static final class Unlock extends ComposedOperation<UnlockRequest, UnlockResponse> {
    public Unlock(InProcessClient.Api api) {
      super("v3lockpb.Lock/Unlock", UnlockRequest.getDefaultInstance(), api);
    }

    @Override
    Pending<UnlockResponse> compose(InProcessClient client, UnlockRequest request) {
      return soon(Locks.unlock(client, request));
    }
  }
}
