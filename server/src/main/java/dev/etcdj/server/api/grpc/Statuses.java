package dev.etcdj.server.api.grpc;

import dev.etcdj.proto.status.EtcdException;
import io.grpc.Status;

/// From our errors to gRPC's.
public final class Statuses {
  private Statuses() {}

  public static Status of(EtcdException error) {
    return Status.fromCodeValue(error.code().number()).withDescription(error.text());
  }
}
