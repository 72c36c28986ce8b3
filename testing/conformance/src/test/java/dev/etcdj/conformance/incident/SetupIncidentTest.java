package dev.etcdj.conformance.incident;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.etcdctl.doctor.Finding.Kind;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.RevisionKey;
import dev.etcdj.proto.mvccpb.KeyValue;
import dev.etcdj.server.durable.RefetchRequest;
import dev.etcdj.testkit.FreePorts;
import dev.etcdj.testkit.TestAuthority;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/// Guarantee: the doctor's commands work with TLS, with users and without a leader, and lead out
/// of mistakes in the membership, the settings and the backup.
@EnabledIfSystemProperty(named = "slow", matches = ".*", disabledReason = "ask for it with -Dslow")
class SetupIncidentTest extends IncidentFixture {
  @Test
  @Ends({Kind.NO_LEADER, Kind.NEVER_STARTED})
  void aSecondVoterNeverStarts() throws Exception {
    IncidentMember m1 = member("m1").start();
    IncidentMember m2 = member("m2");
    ctl("member add m2 --learner --peer-urls " + m2.peerUrl());
    follow(Kind.NEVER_STARTED, "member remove");
    awaitEnd(Kind.NEVER_STARTED);

    ctl("member add m2 --peer-urls " + m2.peerUrl());
    follow(Kind.NO_LEADER, "Recover the quorum");
    options += " --cluster=false";
    follow(Kind.NEVER_STARTED, "after you have started it");
    m2.joins(m1, m2).start();
  }

  @Test
  @Ends(
      value = {Kind.NO_LEADER, Kind.NOSPACE},
      history = false)
  void theOperatorIsAUser() throws Exception {
    IncidentMember m1 = member("m1").set("bcrypt-cost", 4);
    IncidentMember m2 = member("m2").set("bcrypt-cost", 4);
    startCluster(m1, m2);
    for (String line :
        List.of("user add root:secret", "user add app:secret", "user grant-role root root")) {
      ctl(line);
    }
    m1.call("maintenance/alarm", "{'action':'ACTIVATE','alarm':'NOSPACE','memberID':'1'}");
    ctl("auth enable");
    connection += " --user app:secret --command-timeout 2s";
    shell.input = "secret\n";
    assertFalse(follow(Kind.NOSPACE, "--user=root alarm disarm").next().contains("secret"));
    m2.close();
    follow(Kind.NO_LEADER, "--user=app");
    m2.launch();
  }

  @Test
  @Ends({Kind.MEMBER_DOWN, Kind.PEER_DOWN})
  void aMemberIsDown() throws Exception {
    IncidentMember m1 = member("m1");
    IncidentMember m2 = member("m2").asEtcd();
    IncidentMember m3 = member("m3").asProcess();
    startCluster(m1, m2, m3);
    connectByEnvironment(m1);
    m3.close();
    follow(Kind.MEMBER_DOWN, "m3 does not respond");
    options += " --cluster=false";
    follow(Kind.PEER_DOWN, "m3 is down");
    connectByEnvironment(m2);
    follow(Kind.PEER_DOWN, "m3 is down");
    m3.start();
    awaitEnd(Kind.PEER_DOWN);
    options = "--window 300ms";
  }

  @Test
  @Ends({Kind.SETTINGS, Kind.CLIENT_URL})
  void aMemberHasWrongFlags() throws Exception {
    IncidentMember m1 = member("m1");
    IncidentMember m2 = member("m2").set("max-txn-ops", 7);
    startCluster(m1, m2.set("advertise-client-urls", "http://127.0.0.1:" + FreePorts.next()));
    follow(Kind.CLIENT_URL, "m2 runs");
    m2.set("advertise-client-urls", m2.url).start();
    follow(Kind.SETTINGS, "7 on m2");
    m2.set("max-txn-ops", 128).start();
  }

  @Test
  @Ends(Kind.DIFFERENT_CLUSTERS)
  void theEndpointsAreOfTwoClusters() throws Exception {
    IncidentMember m1 = member("m1").start();
    connection += "," + member("m2").start().url;
    assertFalse(run(follow(Kind.DIFFERENT_CLUSTERS, "").next()).contains("different clusters"));
    connectByEnvironment(m1);
  }

  /// As after a total loss: m1 is restored alone, and the others start first.
  @Test
  @Ends(Kind.SECOND_CLUSTER)
  void emptyMembersFormASecondCluster() throws Exception {
    IncidentMember m1 = member("m1").asProcess();
    try (IncidentMember m2 = member("m2");
        IncidentMember m3 = member("m3")) {
      m2.forms(m1, m2, m3).launch();
      m3.forms(m1, m2, m3).start();
      m1.start();
      follow(Kind.SECOND_CLUSTER, "m1 got");
      assertTrue(Files.readString(folder.resolve("m1.log")).contains("a second cluster runs"));
      connectByEnvironment(m2);
      follow(Kind.SECOND_CLUSTER, "m2 got");
    }
    connectByEnvironment(m1);
  }

  @Test
  @Ends({})
  void routineWorkIsNoTrouble() throws Exception {
    IncidentMember m1 = member("m1");
    IncidentMember m2 = member("m2");
    IncidentMember m3 = member("m3");
    IncidentMember m4 = member("m4");
    startCluster(m1, m2, m3);
    assertTrue(m1.call("lease/grant", "{'ID':'7','TTL':'3'}").has("header"));
    String events =
        IntStream.range(0, 120)
            .mapToObj(
                i ->
                    "{'requestPut':{'key':'%s','lease':'7'}}"
                        .formatted(IncidentMember.base64("/registry/events/shop/" + i)))
            .collect(Collectors.joining(","));
    assertTrue(m1.call("kv/txn", "{'success':[" + events + "]}").has("header"));
    await(() -> assertFalse(m1.call("lease/leases", "{}").has("leases")));
    for (IncidentMember member : List.of(m1, m2, m3)) {
      member.start();
    }
    makeLeader(m1, m2, m3);
    ctl("member remove " + Long.toHexString(m3.id()));
    m3.close();
    ctl("member add m4 --learner --peer-urls " + m4.peerUrl());
    m4.joins(m1, m2, m4).launch();
    await(() -> assertTrue(m4.call("maintenance/status", "{}").has("leader")));
    ctl("member promote " + Long.toHexString(m4.id()));
    awaitEnd(Kind.values());
    // A compaction is recorded with a sample, so the samples then cover all of the above.
    ctl("compaction 2");
    await(() -> assertTrue(history().toString().contains("compacted to revision 2")));

    List<PastEntry> entries = history().entries();
    Set<String> ofABusyMachine = Set.of("pause", "gc", "slow-disk", "slow-requests");
    assertEquals(
        List.of(),
        entries.stream()
            .filter(
                one ->
                    one.trouble()
                        && !ofABusyMachine.contains(one.kind())
                        && !one.findings().contains("slow-link"))
            .toList(),
        entries::toString);
    assertEquals(
        List.of(
            "m1 was shut down.",
            "m2 was shut down.",
            "m3 was removed from the cluster.",
            "m4 was added to the cluster."),
        entries.stream()
            .filter(
                one ->
                    Set.of("stop", "membership").contains(one.kind()) && one.findings().isEmpty())
            .map(one -> one.summary().replaceFirst(" \\(.*\\)", ""))
            .sorted()
            .toList());
  }

  @Test
  @Ends({Kind.CERTIFICATE, Kind.REFUSED_CERTIFICATES})
  void aCertificateExpires() throws Exception {
    TestAuthority authority = new TestAuthority("ca");
    Path ca = folder.resolve("the ca.pem");
    Path cert = folder.resolve("cert.pem");
    Path key = folder.resolve("key.pem");
    authority.write(ca);
    Instant now = Instant.now();
    authority
        .issue("m1", now.minusSeconds(60), now.plusSeconds(3_600), "127.0.0.1")
        .write(cert, key);
    IncidentMember member = member("m1").set("cert-file", cert).set("key-file", key);
    String url = member.spec.clientScheme("https").clientUrl();
    member.set("trusted-ca-file", ca).launch();
    connection = "--endpoints %s --cacert '%s' --cert %s --key %s".formatted(url, ca, cert, key);
    try (AutoCloseable _ =
        repeat(
            2, 50, () -> shell.run("curl -s --noproxy '*' --cacert '%s' %s".formatted(ca, url)))) {
      follow(Kind.REFUSED_CERTIFICATES, "on its client port");
    }
    assertTrue(run(follow(Kind.CERTIFICATE, "--cert-file").next()).contains("expires"));
    authority.issue("m1", "127.0.0.1").write(cert, key);
  }

  @Test
  @Ends(Kind.OPEN_PEER_PORT)
  void thePeerPortTrustsAnybody() throws Exception {
    IncidentMember member = member("m1").set("bcrypt-cost", 4).start();
    for (String line :
        List.of("user add root:secret", "user grant-role root root", "auth enable")) {
      ctl(line);
    }
    connection += " --user root:secret";
    shell.input = "secret\n";
    follow(Kind.OPEN_PEER_PORT, "--peer-client-cert-auth");

    TestAuthority authority = new TestAuthority("ca");
    Path ca = folder.resolve("ca.pem");
    Path cert = folder.resolve("cert.pem");
    Path key = folder.resolve("key.pem");
    authority.write(ca);
    authority.issue("m1", "127.0.0.1").write(cert, key);
    String url = member.peerUrl().replace("http:", "https:");
    String id = run("etcdctl-j " + connection + " member list").split(",", 2)[0];
    ctl("member update " + id + " --peer-urls " + url);
    member
        .set("listen-peer-urls", url)
        .set("peer-cert-file", cert)
        .set("peer-key-file", key)
        .launch();
    follow(Kind.OPEN_PEER_PORT, "m1 asks its peers for no certificate");
    member.set("peer-trusted-ca-file", ca).launch();
  }

  @Test
  @Ends(Kind.CLOCKS)
  void aClockIsWrong() throws Exception {
    IncidentMember m1 = member("m1");
    IncidentMember m2 = member("m2");
    m2.asProcess(
        "env",
        "FAKETIME_DONT_FAKE_MONOTONIC=1",
        "FAKETIME_FORCE_MONOTONIC_FIX=0",
        "faketime",
        "-m",
        "-f",
        "+1h");
    startCluster(m1, m2);
    follow(Kind.CLOCKS, "The clock of m2");
    m2.asProcess().start();
  }

  @Test
  @Ends(Kind.CORRUPT)
  void aMemberDiffers() throws Exception {
    IncidentMember m1 = member("m1");
    IncidentMember m3 = member("m3");
    startCluster(m1, member("m2"), m3);
    m3.put("k", 1);
    m3.close();
    changeFirstVersion(m3.spec.dataDir().resolve("member/snap"));
    m3.start();
    repeat(1, 200, () -> m1.tryPut("k", 1));
    String next = follow(Kind.CORRUPT, "raised for m3").next();
    m3.close();
    RefetchRequest.write(m3.spec.dataDir(), null);
    m3.start();
    await(() -> run(next.split("then run: ", 2)[1]));
    m3.put("k", 1);
  }

  private static void changeFirstVersion(Path store) throws Exception {
    BackendOptions backendOptions = BackendOptions.of(System::nanoTime, () -> {});
    byte[] key = RevisionKey.encode(2, 0, false);
    try (LmdbBackend backend = LmdbBackend.open(store, LmdbOptions.DEFAULT, backendOptions);
        ReadView view = backend.read()) {
      KeyValue row = KeyValue.parseFrom(view.get(Bucket.KEY, key));
      WriteBatch change = backend.begin();
      change.put(Bucket.KEY, key, row.toBuilder().setVersion(7).build().toByteArray());
      change.publish();
    }
  }

  @Test
  @Ends({Kind.BACKUP_STALE, Kind.BACKUP_DAMAGED})
  void theBackupFails() throws Exception {
    Path backup = Files.createDirectory(folder.resolve("backup"));
    IncidentMember member = member("m1").set("backup-url", backup).start();
    repeat(1, 200, () -> member.tryPut("k", 1));
    ctl("backup status");
    options = "--window 10s";
    try (AutoCloseable _ =
        repeat(
            1,
            1_000,
            () -> shell.run("find '" + backup + "' -type f -path '*snap*' -mmin +0.05 -delete"))) {
      follow(Kind.BACKUP_DAMAGED, "backup snapshot");
    }
    options = "--window 300ms";
    run("mv '%1$s' '%1$s.away' && touch '%1$s'".formatted(backup));
    follow(Kind.BACKUP_STALE, "failing");
    run("rm -r '%1$s' && mv -T '%1$s.away' '%1$s'".formatted(backup));
    ctl("backup status");
  }

  @Test
  @Ends(Kind.BACKUP_REFUSED)
  void theBackupIsAnotherClusters() throws Exception {
    Path backup = Files.createDirectory(folder.resolve("backup"));
    try (IncidentMember earlier = member("m1").set("backup-url", backup).start()) {
      earlier.put("k", 1);
      ctl("backup status");
    }
    // An empty member would not start on that backup.
    IncidentMember other = member("m2").start();
    other.put("k", 1);
    connectByEnvironment(other.set("backup-url", backup).start());
    follow(Kind.BACKUP_REFUSED, "backup claim");
    ctl("backup status");
  }
}
