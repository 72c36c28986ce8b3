package dev.etcdj.server.fuzz;

import com.sun.management.ThreadMXBean;
import dev.etcdj.proto.x509.DerTarget;
import dev.etcdj.server.api.gateway.HttpTarget;
import dev.etcdj.server.api.gateway.JsonTarget;
import dev.etcdj.server.backup.archive.BackupTarget;
import dev.etcdj.server.transport.peer.PeerTarget;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.List;

/// Names the targets, and judges what an input costs. Jazzer calls the two public methods.
public final class Fuzzer {
  static final List<String> TARGETS =
      List.of("entry", "wal", "peer", "json", "http", "websocket", "der", "bbolt", "backup");

  /// What any input may allocate, for buffers of a fixed size.
  private static final long FIXED_BYTES = 4 << 20;

  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private static FuzzTarget fuzzed;

  private Fuzzer() {}

  static FuzzTarget target(String name) throws IOException {
    return switch (name) {
      case "entry" -> new EntryTarget();
      case "wal" -> new WalTarget();
      case "peer" -> new PeerTarget();
      case "json" -> new JsonTarget();
      case "http" -> new HttpTarget(false);
      case "websocket" -> new HttpTarget(true);
      case "der" -> new DerTarget();
      case "bbolt" -> new BboltTarget();
      case "backup" -> new BackupTarget();
      default -> throw new IllegalArgumentException("no fuzz target " + name);
    };
  }

  public static void fuzzerInitialize(String[] arguments) throws IOException {
    fuzzed = target(arguments[0]);
  }

  public static void fuzzerTestOneInput(byte[] input) throws Exception {
    check(fuzzed, input);
  }

  static void check(FuzzTarget target, byte[] input) throws Exception {
    long limit = FIXED_BYTES + target.allocationPerByte() * input.length;
    // The first attempt may have loaded classes.
    if (allocation(target, input) > limit && allocation(target, input) > limit) {
      throw new AssertionError(input.length + " bytes of input allocate more than " + limit);
    }
  }

  private static long allocation(FuzzTarget target, byte[] input) throws Exception {
    long before = THREADS.getCurrentThreadAllocatedBytes();
    target.parse(input);
    return THREADS.getCurrentThreadAllocatedBytes() - before;
  }
}
