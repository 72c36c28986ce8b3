package dev.etcdj.client;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.GetRequest;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.client.kv.TxnRequest;
import dev.etcdj.client.maintenance.Alarm;
import dev.etcdj.proto.etcdjpb.BackupGrpc;
import dev.etcdj.proto.etcdserverpb.AuthGrpc;
import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.LeaseGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.status.RpcError;
import io.grpc.BindableService;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Guarantee: only the calls that this test lists are sent again after they may have arrived.
/// Method: it calls every method of every API, and the server times out the first attempt.
@Timeout(120)
class AtMostOnceTest {
  private static final ByteString KEY = copyFromUtf8("k");
  private static final Set<String> REPEATABLE =
      Set.of(
          "Kv.get",
          "Lease.list",
          "Lease.timeToLive",
          "Cluster.members",
          "Maintenance.alarms",
          "Maintenance.backupStatus",
          "Maintenance.hashKv",
          "Maintenance.status",
          "Auth.authenticate",
          "Auth.status",
          "Auth.user",
          "Auth.users",
          "Auth.role",
          "Auth.roles");

  private final AtomicInteger attempts = new AtomicInteger();

  @Test
  void onlyDeclaredCallsAreRepeated() throws Exception {
    BindableService[] services =
        Stream.of(
                KVGrpc.getServiceDescriptor(),
                LeaseGrpc.getServiceDescriptor(),
                ClusterGrpc.getServiceDescriptor(),
                AuthGrpc.getServiceDescriptor(),
                MaintenanceGrpc.getServiceDescriptor(),
                BackupGrpc.getServiceDescriptor())
            .map(this::failing)
            .toArray(BindableService[]::new);
    Set<String> repeated = new TreeSet<>();
    try (FaultyServer server = FaultyServer.start(0, services);
        Client client = Client.open(ClientConfig.to(server.endpoint()).withCallTimeout(null))) {
      for (Object api :
          List.of(
              client.kv(), client.lease(), client.cluster(), client.auth(), client.maintenance())) {
        for (Method method : api.getClass().getMethods()) {
          if (method.getReturnType() == CompletableFuture.class
              && attemptsOf(api, method, server.endpoint()) > 1) {
            repeated.add(api.getClass().getSimpleName() + "." + method.getName());
          }
        }
      }
    }
    assertEquals(new TreeSet<>(REPEATABLE), repeated);
  }

  private int attemptsOf(Object api, Method method, String endpoint) throws Exception {
    attempts.set(0);
    var call =
        (CompletableFuture<?>) method.invoke(api, examples(method.getParameterTypes(), endpoint));
    assertThrows(ExecutionException.class, call::get);
    assertNotEquals(0, attempts.get(), method.toString());
    return attempts.get();
  }

  private static Object[] examples(Class<?>[] types, String endpoint) throws Exception {
    List<Object> examples = new ArrayList<>();
    for (Class<?> type : types) {
      examples.add(
          switch (type.getSimpleName()) {
            case "long" -> 1L;
            case "boolean" -> false;
            case "String" -> endpoint;
            case "ByteString" -> KEY;
            case "List" -> List.of();
            case "Consumer" -> (Consumer<Object>) _ -> {};
            case "Alarm" -> new Alarm(1, "NOSPACE");
            case "GetRequest" -> GetRequest.of(KeyRange.all());
            case "TxnRequest" ->
                new TxnRequest(List.of(), List.of(), List.of(PutRequest.of(KEY, KEY)));
            default ->
                type.isEnum()
                    ? type.getEnumConstants()[0]
                    : type.getConstructors()[0].newInstance(
                        examples(type.getConstructors()[0].getParameterTypes(), endpoint));
          });
    }
    return examples.toArray();
  }

  private BindableService failing(ServiceDescriptor service) {
    ServerServiceDefinition.Builder builder = ServerServiceDefinition.builder(service);
    service.getMethods().forEach(method -> addFailing(builder, method));
    return builder::build;
  }

  private <Q, R> void addFailing(
      ServerServiceDefinition.Builder builder, MethodDescriptor<Q, R> method) {
    builder.addMethod(
        method,
        (call, _) -> {
          call.close(
              attempts.incrementAndGet() == 1
                  ? Status.UNAVAILABLE.withDescription(RpcError.TIMEOUT.text())
                  : Status.INVALID_ARGUMENT,
              new Metadata());
          return new ServerCall.Listener<Q>() {};
        });
  }
}
