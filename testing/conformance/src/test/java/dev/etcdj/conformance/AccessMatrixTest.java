package dev.etcdj.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import com.google.protobuf.Message;
import dev.etcdj.conformance.Pair.Verdict;
import dev.etcdj.proto.etcdserverpb.MemberAddRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.Rpc;
import dev.etcdj.proto.v3electionpb.V3Election;
import dev.etcdj.proto.v3lockpb.V3Lock;
import io.grpc.health.v1.HealthProto;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Guarantee: while authentication is on, each RPC answers each kind of caller as real etcd does,
/// however he is connected, and leaves the same behind. Method: both get the requests of
/// `access.txt` from every caller in turn; after each request root looks at what could have
/// changed. Expectation: real etcd 3.7.5.
@EnabledIfSystemProperty(
    named = "oracle.etcd",
    matches = ".+",
    disabledReason = "one of the longer suites: name a real etcd with -Doracle.etcd=FILE")
final class AccessMatrixTest {
  private static final int PATIENCE_SECONDS = 20;
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);
  private static final AtomicInteger PORTS = new AtomicInteger();
  private static final Map<String, String> ROOT = Map.of("token", "@root");

  private static final CompatibilityTable RESULTS = new CompatibilityTable("access");

  private static final List<Step> LOOK =
      List.of(
          new Step.Call(
              Verb.RANGE, RangeRequest.newBuilder().setKey(ZERO).setRangeEnd(ZERO).build(), ROOT),
          new Step.Call(Verb.LEASES, Verb.LEASES.request(), ROOT),
          new Step.Call(Verb.MEMBER_LIST, Verb.MEMBER_LIST.request(), ROOT),
          new Step.Call(Verb.AUTH_STATUS, Verb.AUTH_STATUS.request(), ROOT));

  private static Map<String, Map<String, String>> callers(Listener listener)
      throws GeneralSecurityException {
    Map<String, Map<String, String>> callers = new LinkedHashMap<>();
    callers.put("nobody", Map.of());
    callers.put("a malformed token", Map.of("token", "rubbish"));
    callers.put("an empty token", Map.of("token", ""));
    callers.put("the token of a user who is gone", Map.of("token", "@gone"));
    for (String user : List.of("idle", "reader", "writer", "root")) {
      callers.put(user, Map.of("token", "@" + user));
    }
    if (listener == Listener.PLAIN_WITH_SIGNED_TOKENS) {
      callers.put("an expired token", Map.of("token", Certificates.expiredToken()));
    }
    callers.put("reader, known before users changed", Map.of("token", "@old"));
    if (listener.encrypted()) {
      callers.put("holder's certificate", Map.of(Run.CERTIFICATE, "holder"));
    }
    if (listener == Listener.MUTUAL_TLS) {
      callers.put("root's certificate", Map.of(Run.CERTIFICATE, "root"));
      callers.put("a certificate without a name", Map.of(Run.CERTIFICATE, ""));
      callers.put(
          "a malformed token with root's certificate",
          Map.of("token", "rubbish", Run.CERTIFICATE, "root"));
      callers.put(
          "reader's token with root's certificate",
          Map.of("token", "@reader", Run.CERTIFICATE, "root"));
    }
    return callers;
  }

  @ParameterizedTest
  @EnumSource
  void eachCallerIsAnsweredAsByEtcd(Listener listener) throws Exception {
    Path etcd = EtcdProcess.binary().orElseGet(() -> abort(Oracle.MISSING));
    List<String> differences = new ArrayList<>();
    try (EqualPair pair = new EqualPair(etcd, listener, PATIENCE_SECONDS)) {
      for (Map.Entry<String, Map<String, String>> caller : callers(listener).entrySet()) {
        Program program = program(caller.getKey(), caller.getValue());
        Verdict verdict = pair.play(program);
        RESULTS.add(program, verdict);
        verdict
            .differences()
            .forEach(one -> differences.add(listener + ", " + caller.getKey() + ": " + one));
      }
    }
    assertTrue(differences.isEmpty(), () -> "\n" + String.join("\n", differences));
  }

  @AfterAll
  static void thePageShowsTheResults() throws Exception {
    int programs = 0;
    for (Listener listener : Listener.values()) {
      programs += callers(listener).size();
    }
    RESULTS.checkPage(programs);
  }

  private static Program program(String name, Map<String, String> caller) {
    List<Program> parts = HandPicked.file("access");
    List<Step> steps = new ArrayList<>();
    parts.get(0).steps().forEach(step -> steps.add(withNewMember(step)));
    for (Step step : parts.get(1).steps()) {
      steps.add(withNewMember(as(caller, step)));
      // What a read might change, the next look shows too.
      if (!(step instanceof Step.Call call && call.verb().readOnly())) {
        steps.addAll(LOOK);
      }
    }
    parts.get(2).steps().forEach(step -> steps.add(as(ROOT, step)));
    return new Program(name, List.of(), false, steps);
  }

  /// etcd makes a member's id of its address and the second of the day, and takes none twice; so
  /// each gets an address of its own.
  private static Step withNewMember(Step step) {
    return step instanceof Step.Call(Verb verb, MemberAddRequest add, var metadata)
            && add.getPeerURLs(0).startsWith("http")
        ? new Step.Call(
            verb,
            add.toBuilder().setPeerURLs(0, "http://127.0.0.1:" + PORTS.incrementAndGet()).build(),
            metadata)
        : step;
  }

  private static Step as(Map<String, String> caller, Step step) {
    return switch (step) {
      case Step.Call(Verb verb, Message request, var _) -> new Step.Call(verb, request, caller);
      case Step.Watch(String stream, var request, var _) -> new Step.Watch(stream, request, caller);
      case Step.KeepAlive(String stream, var request, var _) ->
          new Step.KeepAlive(stream, request, caller);
      default -> throw new IllegalArgumentException("nobody asks this: " + step);
    };
  }

  /// A new RPC needs a line in `access.txt`.
  @Test
  void everyRpcIsAsked() {
    Set<String> served = new TreeSet<>();
    for (FileDescriptor file :
        List.of(
            Rpc.getDescriptor(),
            V3Lock.getDescriptor(),
            V3Election.getDescriptor(),
            HealthProto.getDescriptor())) {
      for (ServiceDescriptor service : file.getServices()) {
        for (MethodDescriptor method : service.getMethods()) {
          served.add(service.getFullName() + "/" + method.getName());
        }
      }
    }
    Set<String> asked = new TreeSet<>();
    for (Step step : HandPicked.file("access").get(1).steps()) {
      step.rpc().ifPresent(asked::add);
    }
    assertEquals(served, asked);
  }
}
