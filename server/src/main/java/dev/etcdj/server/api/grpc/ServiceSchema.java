package dev.etcdj.server.api.grpc;

import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Message;
import dev.etcdj.core.pipeline.Operation;
import io.grpc.protobuf.ProtoFileDescriptorSupplier;

/// The `.proto` file of a service, for the reflection service: the one that has its requests. Not
/// looked at until somebody asks, for reading it takes milliseconds.
record ServiceSchema(Operation<?> operation) implements ProtoFileDescriptorSupplier {
  @Override
  public FileDescriptor getFileDescriptor() {
    return ((Message) operation.requestPrototype()).getDescriptorForType().getFile();
  }
}
