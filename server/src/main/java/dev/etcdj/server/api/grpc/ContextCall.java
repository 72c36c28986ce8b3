package dev.etcdj.server.api.grpc;

import io.grpc.Context;

/// A call that tells in which context it began, for whoever has put something there.
public interface ContextCall {
  Context context();
}
