package dev.etcdj.conformance.incident;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.etcdctl.doctor.Finding.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/// Guarantee: the doctor's commands lead out of a full store and a full prefix, on etcd too.
@EnabledIfSystemProperty(named = "slow", matches = ".*", disabledReason = "ask for it with -Dslow")
class SpaceIncidentTest extends IncidentFixture {
  private static final int QUOTA_BYTES = 16_000_000;
  private static final int VALUE_BYTES = 200_000;

  /// With a short timeout, a compaction could succeed after its command has failed.
  private IncidentMember smallMember() throws IOException {
    shell.environment.put("ETCDCTL_COMMAND_TIMEOUT", "60s");
    return member("m1").set("quota-backend-bytes", QUOTA_BYTES);
  }

  @Test
  @Ends(
      value = {Kind.NOSPACE, Kind.STORE_QUOTA},
      history = false)
  void etcdIsFull() throws Exception {
    IncidentMember member = smallMember().asEtcd().start();
    connectByEnvironment(member);
    fillWithHistoryAndWithKeys(member);
  }

  @Test
  @Ends({Kind.NOSPACE, Kind.STORE_QUOTA, Kind.FRAGMENTATION})
  void etcdJIsFull() throws Exception {
    fillWithHistoryAndWithKeys(smallMember().start());
    followToTheEnd(Kind.FRAGMENTATION);
  }

  private void fillWithHistoryAndWithKeys(IncidentMember member) throws Exception {
    member.fill(_ -> "/app/x", VALUE_BYTES);
    followToTheEnd(Kind.NOSPACE, Kind.STORE_QUOTA);
    member.put("/app/x", VALUE_BYTES);

    await(
        () -> {
          // How much a defragmentation frees varies, and it may end the finding too early.
          if (doctor().of(Kind.STORE_QUOTA).isEmpty()) {
            ctl("alarm disarm");
            member.fill(_ -> "-a b/" + System.nanoTime(), VALUE_BYTES);
          }
          assertTrue(follow(Kind.STORE_QUOTA, "").next().contains("# delete keys"));
        });
    ctl("del --prefix -- '-a b/'");
    followToTheEnd(Kind.NOSPACE, Kind.STORE_QUOTA);
    member.put("/app/x", VALUE_BYTES);
  }

  @Test
  @Ends(Kind.NO_COMPACTION)
  void nothingCompacts() throws Exception {
    writeHistory(smallMember().start());
    follow(Kind.NO_COMPACTION, "Automatic compaction is off");
  }

  @Test
  @Ends({})
  void whatEtcdDoesNotReportIsANote() throws Exception {
    writeHistory(
        smallMember()
            .asEtcd()
            .set("auto-compaction-retention", "1h")
            .set("unsafe-no-fsync", true)
            .start());
    options = "--window 1s";
    await(
        () -> {
          Report report = doctor();
          assertEquals(List.of(), report.of(Kind.NO_COMPACTION, Kind.STALLED_WAL));
          for (String flag : List.of("--auto-compaction-retention", "--unsafe-no-fsync")) {
            assertTrue(report.notes().toString().contains(flag), report::toString);
          }
        });
  }

  private static void writeHistory(IncidentMember member) throws Exception {
    for (int i = 0; i < 30; i++) {
      member.put("/app/x", VALUE_BYTES);
    }
  }

  @Test
  @Ends({Kind.PREFIX_REFUSES, Kind.PREFIX_NEARLY_FULL, Kind.QUOTA_FILE})
  void aPrefixIsFull() throws Exception {
    IncidentMember member =
        member("m1").set("prefix-quota-file", quota("live-bytes: 100KiB")).start();
    member.put("/big/0", 60_000);
    AutoCloseable writer = repeat(1, 50, () -> member.tryPut("/big/1", 95_000));
    follow(Kind.PREFIX_REFUSES, "du /big/");
    ctl("del /big/0");
    follow(Kind.PREFIX_NEARLY_FULL, "/big/");
    quota("live-bytes: much");
    follow(Kind.QUOTA_FILE, "m1");
    quota("write-bytes-per-second: 1KiB");
    follow(Kind.PREFIX_REFUSES, "top --by client");
    writer.close();
    quota("live-bytes: 1MiB");
    member.put("/big/2", 95_000);
  }

  private Path quota(String limit) throws IOException {
    Path draft =
        Files.writeString(
            folder.resolve("draft"), "quotas: [{prefix: /big/, mode: enforce, " + limit + "}]\n");
    return Files.move(draft, folder.resolve("quotas.yaml"), StandardCopyOption.ATOMIC_MOVE);
  }
}
