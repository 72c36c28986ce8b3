package dev.etcdj.server.durable.convert;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.testkit.SystemCallFault;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: the lock keeps etcd out although a system call was interrupted. `flock` stands for
/// etcd.
class BboltLockTest {
  @ParameterizedTest
  @ValueSource(strings = {"openat", "flock"})
  void locksAfterAnInterruptedCall(String call, @TempDir Path folder) throws Exception {
    Path file = Files.createFile(folder.resolve("db"));
    SystemCallFault fault = SystemCallFault.inject(call, "EINTR", 1, file);
    try (fault;
        BboltLock _ = BboltLock.tryTake(file)) {
      assertEquals(1, new ProcessBuilder("flock", "-n", file.toString(), "true").start().waitFor());
    }
    assertTrue(fault.wasInjected());
  }
}
