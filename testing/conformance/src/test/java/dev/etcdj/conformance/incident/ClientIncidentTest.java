package dev.etcdj.conformance.incident;

import dev.etcdj.etcdctl.doctor.Finding.Kind;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/// Guarantee: the doctor names clients that are locked out, and those that burden a healthy member.
@EnabledIfSystemProperty(named = "slow", matches = ".*", disabledReason = "ask for it with -Dslow")
class ClientIncidentTest extends IncidentFixture {
  @Test
  @Ends({Kind.REFUSED_LOGINS, Kind.PERMISSION_DENIED})
  void anApplicationIsLockedOut() throws Exception {
    IncidentMember member = member("m1").set("bcrypt-cost", 4).start();
    for (String line :
        List.of(
            "user add root:secret",
            "user add app:new",
            "user grant-role root root",
            "auth enable")) {
      ctl(line);
    }
    String put = "etcdctl-j " + connection + " --user app:new put k v";
    connection += " --user root:secret";
    shell.input = "secret\n";
    options = "--window 1s";
    try (AutoCloseable _ =
            repeat(
                1, 50, () -> member.call("auth/authenticate", "{'name':'app','password':'old'}"));
        AutoCloseable _ = repeat(4, 100, () -> shell.run(put))) {
      follow(Kind.REFUSED_LOGINS, "m1 refuses logins");
      follow(Kind.PERMISSION_DENIED, "top --by user");
    }
  }

  @Test
  @Ends({Kind.FREQUENT_WRITES, Kind.REPEATED_LISTS, Kind.GROWTH})
  void clientsLoadAHealthyMember() throws Exception {
    IncidentMember member = member("m1").start();
    member.put("/app/pods/a", 1_000_000);
    String list = "{'key':'%s'}".formatted(IncidentMember.base64("/app/pods/a"));
    try (AutoCloseable _ = repeat(1, 20, () -> member.call("kv/range", list))) {
      follow(Kind.REPEATED_LISTS, "/app/pods/");
    }
    try (AutoCloseable _ = repeat(10, 20, () -> member.tryPut("/hot", 1));
        AutoCloseable _ =
            repeat(1, 100, () -> member.tryPut("/app/reports/" + System.nanoTime(), 600_000))) {
      follow(Kind.FREQUENT_WRITES, "/hot");
      follow(Kind.GROWTH, "/app/reports/");
    }
  }
}
