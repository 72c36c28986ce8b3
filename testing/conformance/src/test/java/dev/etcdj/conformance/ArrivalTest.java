package dev.etcdj.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.conformance.Arrival.Trait;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import io.grpc.Server;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/// Guarantee: a response does not depend on how its call arrived. Method: [GeneratedRun], with an
/// [Arrival] for each request and one connection for all. Expectation: real etcd 3.7.5. Replay:
/// `-Dseed=`, `-DarrivalOps=`, and `-Dprogram=` for one program alone.
@EnabledIfSystemProperty(named = "slow", matches = ".*")
final class ArrivalTest {
  private static final long OPS = Long.getLong("arrivalOps", 2_000);
  private static final int PROGRAMS_PER_LARGE = 5;

  private static Program program(long seed, long number) {
    SplittableRandom random = new SplittableRandom(seed * 1_000_003 + number);
    return Arrival.drawFor(
        number % PROGRAMS_PER_LARGE == 0
            ? large("seed " + seed + ", program " + number, random)
            : Generator.program(seed, number),
        random);
  }

  /// Requests and responses that span many frames and flow-control windows.
  private static Program large(String name, SplittableRandom random) {
    List<Step> steps = new ArrayList<>();
    ByteString zero = ByteString.copyFrom(new byte[1]);
    for (int i = 0; i < 16; i++) {
      byte[] value = new byte[random.nextInt(1 << random.nextInt(13, 21))];
      if (random.nextBoolean()) {
        random.nextBytes(value);
      }
      var put =
          PutRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("k" + i % 8))
              .setValue(ByteString.copyFrom(value))
              .setPrevKv(true);
      steps.add(new Step.Call(Verb.PUT, put.build(), Map.of()));
      steps.add(
          new Step.Call(
              Verb.RANGE,
              RangeRequest.newBuilder().setKey(zero).setRangeEnd(zero).build(),
              Map.of()));
    }
    return new Program(name, List.of(), false, steps);
  }

  private static void play(Listener listener, Trait impossible, String... flags) throws Exception {
    ArrivalCall.EXERCISED.clear();
    new GeneratedRun(listener, ArrivalTest::program, OPS, flags).play();
    if (Long.getLong("program") == null) {
      assertEquals(EnumSet.complementOf(EnumSet.of(impossible)), ArrivalCall.EXERCISED);
    }
  }

  @Test
  void respondsAsEtcdDoesWithoutTls() throws Exception {
    play(Listener.PLAIN, Trait.JSON);
  }

  @Test
  void respondsAsEtcdDoesWithTlsJsonAndTracing() throws Exception {
    AtomicBoolean exported = new AtomicBoolean();
    String service = "opentelemetry.proto.collector.trace.v1.TraceService";
    ServerCallHandler<ByteString, ByteString> export =
        ServerCalls.asyncUnaryCall(
            (spans, response) -> {
              // Only our members report this stage of a write, and only within the span of its
              // call.
              exported.compareAndSet(false, spans.toStringUtf8().contains("quorum"));
              response.onNext(ByteString.EMPTY);
              response.onCompleted();
            });
    Server collector =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(
                ServerServiceDefinition.builder(service)
                    .addMethod(RawBytes.method("/" + service + "/Export"), export)
                    .build())
            .build()
            .start();
    try {
      play(
          Listener.TLS,
          Trait.BAD_HEADER,
          "--enable-distributed-tracing",
          "--distributed-tracing-address=127.0.0.1:" + collector.getPort());
      assertTrue(exported.get(), "no write was traced");
    } finally {
      collector.shutdownNow();
    }
  }
}
