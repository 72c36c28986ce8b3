package dev.etcdj.etcdctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Guarantee: one at a time has a lock or leads, the others follow in the order in which they came
/// (CONC-6, CONC-14), and one that is interrupted leaves nothing behind.
/// Method: commands side by side against one server; see `TestServer`.
class ContentionTest {
  private TestServer server;

  @BeforeEach
  void start() {
    server = TestServer.start();
  }

  @AfterEach
  void stop() {
    // Without a server the test is skipped.
    if (server != null) {
      server.close();
    }
  }

  private RunningCommand waiting(String line, int place) {
    RunningCommand command = RunningCommand.start(server, line);
    RunningCommand.await(
        () ->
            RunningCommand.run(server, "get a/ --prefix --count-only -w fields")
                .contains("\"Count\" : " + place));
    return command;
  }

  @Test
  void aLockGoesToTheNextInLine() {
    RunningCommand first = waiting("lock a", 1);
    RunningCommand second = waiting("lock a", 2);
    RunningCommand third = waiting("lock a", 3);
    RunningCommand fourth = waiting("lock a", 4);
    RunningCommand.await(() -> first.printed().startsWith("a/"));
    assertEquals(1, second.interrupt().exit());
    assertEquals("Error: context canceled\n", second.printed());
    assertEquals("", third.printed() + fourth.printed());
    assertEquals(0, first.interrupt().exit());
    RunningCommand.await(() -> third.printed().startsWith("a/"));
    assertEquals("", fourth.printed());
    assertEquals(0, third.interrupt().exit());
    RunningCommand.await(() -> fourth.printed().startsWith("a/"));
    assertEquals(0, fourth.interrupt().exit());
    assertEquals("found 0 leases\n", RunningCommand.run(server, "lease list"));
  }

  @Test
  void aLockIsLostWithItsLease() {
    RunningCommand holder = waiting("lock a", 1);
    RunningCommand.await(() -> holder.printed().startsWith("a/"));
    String lease = holder.printed().lines().findFirst().orElseThrow().substring("a/".length());
    RunningCommand.run(server, "lease revoke " + lease);
    assertEquals(1, holder.exit());
    assertTrue(holder.printed().endsWith("Error: session expired\n"), holder.printed());
  }

  @Test
  void aLockIsLostWhenSomebodyElseDeletesItsKey() {
    RunningCommand holder = waiting("lock a --ttl=5", 1);
    RunningCommand.await(() -> holder.printed().startsWith("a/"));
    RunningCommand.run(server, "del --prefix a/");
    assertEquals(1, holder.exit());
    assertTrue(holder.printed().endsWith("Error: session expired\n"), holder.printed());
  }

  @Test
  void anObserverSeesEachLeader() {
    RunningCommand observer = RunningCommand.start(server, "elect a -l");
    RunningCommand first = waiting("elect a ann", 1);
    // The observer may know of it before the candidate does.
    RunningCommand.await(() -> first.printed().endsWith("ann\n"));
    RunningCommand.await(() -> observer.printed().endsWith("ann\n"));
    RunningCommand second = waiting("elect a bob", 2);
    assertEquals("", second.printed());
    assertEquals(0, first.interrupt().exit());
    RunningCommand.await(() -> second.printed().endsWith("bob\n"));
    RunningCommand.await(() -> observer.printed().endsWith("bob\n"));
    assertEquals(0, second.interrupt().exit());
    assertEquals(0, observer.interrupt().exit());
    assertEquals(
        List.of("ann", "bob"),
        observer.printed().lines().filter(line -> !line.startsWith("a/")).toList());
  }
}
