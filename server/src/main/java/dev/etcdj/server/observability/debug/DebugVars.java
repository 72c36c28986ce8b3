package dev.etcdj.server.observability.debug;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.ImmutableMap;
import com.sun.management.UnixOperatingSystemMXBean;
import dev.etcdj.core.json.Json;
import dev.etcdj.proto.etcdserverpb.StatusResponse;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.http.Route;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// `GET /debug/vars`: what the process and its raft stand at, under the names that etcd gives them.
/// Of Go's memory statistics there are those that the JVM has too.
public final class DebugVars {
  private final Supplier<StatusResponse> status;

  /// @param status what the member says of itself; any thread
  public DebugVars(Supplier<StatusResponse> status) {
    this.status = status;
  }

  /// Serves them.
  public Route route() {
    return new Route.Buffered(
        0,
        _ -> {
          byte[] body = (Json.forHttp(variables()) + "\n").getBytes(UTF_8);
          return CompletableFuture.completedFuture(
              HttpReply.of(200, "application/json; charset=utf-8", body));
        });
  }

  private Map<String, Object> variables() {
    Map<String, Object> variables = new LinkedHashMap<>();
    variables.put("cmdline", commandLine());
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
      variables.put("file_descriptor_limit", system.getMaxFileDescriptorCount());
    }
    variables.put("memstats", memory());
    variables.put("raft.status", raft(status.get()));
    return variables;
  }

  private static List<String> commandLine() {
    ProcessHandle.Info process = ProcessHandle.current().info();
    List<String> arguments = new ArrayList<>(List.of(process.arguments().orElse(new String[0])));
    // The JVM's options may hold credentials, as in -Daws.secretAccessKey.
    arguments.removeAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    return Stream.concat(
            Stream.of(process.command().orElse("")), SecretArguments.redact(arguments).stream())
        .toList();
  }

  private static Map<String, Long> memory() {
    MemoryUsage heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
    MemoryUsage other = ManagementFactory.getMemoryMXBean().getNonHeapMemoryUsage();
    long collections = 0;
    long pauseMillis = 0;
    for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
      collections += Math.max(0, collector.getCollectionCount());
      pauseMillis += Math.max(0, collector.getCollectionTime());
    }
    return ImmutableMap.of(
        "Alloc",
        heap.getUsed(),
        "Sys",
        heap.getCommitted() + other.getCommitted(),
        "HeapAlloc",
        heap.getUsed(),
        "HeapSys",
        heap.getCommitted(),
        "NumGC",
        collections,
        "PauseTotalNs",
        pauseMillis * 1_000_000);
  }

  private record RaftStatus(
      String id, long term, long commit, String lead, String raftState, long applied) {}

  private static RaftStatus raft(StatusResponse status) {
    long self = status.getHeader().getMemberId();
    return new RaftStatus(
        Long.toHexString(self),
        status.getRaftTerm(),
        status.getRaftIndex(),
        Long.toHexString(status.getLeader()),
        status.getLeader() == self ? "StateLeader" : "StateFollower",
        status.getRaftAppliedIndex());
  }
}
