package dev.etcdj.server.transport.call;

import dev.etcdj.proto.status.EtcdException;
import io.grpc.Status;

/// Converts an [EtcdException] to the gRPC status with the same code and text.
public final class Statuses {
  private Statuses() {}

  public static Status of(EtcdException error) {
    return Status.fromCodeValue(error.code().number()).withDescription(error.text());
  }
}
