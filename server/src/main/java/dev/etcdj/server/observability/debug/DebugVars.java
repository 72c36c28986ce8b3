package dev.etcdj.server.observability.debug;

import com.google.gson.stream.JsonWriter;
import com.sun.management.UnixOperatingSystemMXBean;
import dev.etcdj.proto.etcdserverpb.StatusResponse;
import dev.etcdj.server.transport.http.HttpReply;
import dev.etcdj.server.transport.http.Json;
import dev.etcdj.server.transport.http.Route;
import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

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
          HttpReply reply = HttpReply.json(200, Json.of(this::write) + "\n");
          return CompletableFuture.completedFuture(
              HttpReply.of(200, "application/json; charset=utf-8", reply.body()));
        });
  }

  private void write(JsonWriter json) throws IOException {
    json.beginObject().name("cmdline").beginArray();
    ProcessHandle.Info process = ProcessHandle.current().info();
    json.value(process.command().orElse(""));
    List<String> arguments = new ArrayList<>(List.of(process.arguments().orElse(new String[0])));
    // The JVM's options may hold credentials, as in -Daws.secretAccessKey.
    arguments.removeAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    for (String argument : SecretArguments.redact(arguments)) {
      json.value(argument);
    }
    json.endArray();
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
      json.name("file_descriptor_limit").value(system.getMaxFileDescriptorCount());
    }
    json.name("memstats");
    memory(json);
    json.name("raft.status");
    raft(json, status.get());
    json.endObject();
  }

  private static void memory(JsonWriter json) throws IOException {
    MemoryUsage heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage();
    MemoryUsage other = ManagementFactory.getMemoryMXBean().getNonHeapMemoryUsage();
    long collections = 0;
    long pauseMillis = 0;
    for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
      collections += Math.max(0, collector.getCollectionCount());
      pauseMillis += Math.max(0, collector.getCollectionTime());
    }
    json.beginObject()
        .name("Alloc")
        .value(heap.getUsed())
        .name("Sys")
        .value(heap.getCommitted() + other.getCommitted())
        .name("HeapAlloc")
        .value(heap.getUsed())
        .name("HeapSys")
        .value(heap.getCommitted())
        .name("NumGC")
        .value(collections)
        .name("PauseTotalNs")
        .value(pauseMillis * 1_000_000)
        .endObject();
  }

  private static void raft(JsonWriter json, StatusResponse status) throws IOException {
    long self = status.getHeader().getMemberId();
    json.beginObject()
        .name("id")
        .value(Long.toHexString(self))
        .name("term")
        .value(status.getRaftTerm())
        .name("commit")
        .value(status.getRaftIndex())
        .name("lead")
        .value(Long.toHexString(status.getLeader()))
        .name("raftState")
        .value(status.getLeader() == self ? "StateLeader" : "StateFollower")
        .name("applied")
        .value(status.getRaftAppliedIndex())
        .endObject();
  }
}
