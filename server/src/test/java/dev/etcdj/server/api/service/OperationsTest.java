package dev.etcdj.server.api.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import dev.etcdj.core.pipeline.Operation;
import dev.etcdj.core.pipeline.Operations;
import dev.etcdj.core.pipeline.StreamOperation;
import dev.etcdj.core.pipeline.UnaryOperation;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// Guarantee: each RPC of the public API has one row in the table of operations, and what serves it
/// takes that RPC's requests in that RPC's way. Method: walks the descriptors that the build makes
/// of all .proto files.
class OperationsTest {
  private static final Path PROTOSET = Path.of("../proto/target/etcd-j.protoset");

  static Map<String, MethodDescriptorProto> methods() throws Exception {
    Map<String, MethodDescriptorProto> methods = new HashMap<>();
    FileDescriptorSet files = FileDescriptorSet.parseFrom(Files.readAllBytes(PROTOSET));
    for (FileDescriptorProto file : files.getFileList()) {
      for (ServiceDescriptorProto service : file.getServiceList()) {
        for (MethodDescriptorProto method : service.getMethodList()) {
          String name = file.getPackage() + "." + service.getName() + "/" + method.getName();
          methods.put(name, method);
        }
      }
    }
    return methods;
  }

  @Test
  void everyRpcHasItsRow() throws Exception {
    Map<String, MethodDescriptorProto> methods = methods();
    assertTrue(methods.size() >= 47, "the descriptors hold " + methods.size() + " methods");
    Operations operations = new ServiceFixture().services().operations();
    TreeSet<String> rows = new TreeSet<>();
    for (Operation<?> operation : operations.all()) {
      assertTrue(rows.add(operation.name()), operation.name());
    }
    assertEquals(new TreeSet<>(methods.keySet()), rows);
  }

  @Test
  void operationsAreWhatTheDescriptorSays() throws Exception {
    Map<String, MethodDescriptorProto> methods = methods();
    for (Operation<?> operation : new ServiceFixture().services().operations().all()) {
      MethodDescriptorProto method = methods.get(operation.name());
      assertEquals(method.getInputType(), "." + descriptorName(operation), operation.name());
      if (method.getServerStreaming()) {
        StreamOperation<?> stream =
            assertInstanceOf(StreamOperation.class, operation, operation.name());
        assertEquals(method.getClientStreaming(), !stream.takesOneRequest(), operation.name());
      } else {
        assertInstanceOf(UnaryOperation.class, operation, operation.name());
      }
    }
  }

  private static String descriptorName(Operation<?> operation) {
    return ((com.google.protobuf.Message) operation.requestPrototype())
        .getDescriptorForType()
        .getFullName();
  }
}
