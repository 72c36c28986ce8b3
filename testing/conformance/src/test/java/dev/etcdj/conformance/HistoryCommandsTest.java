package dev.etcdj.conformance;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.Futures;
import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.Etcdctl;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.mvcc.backend.LmdbOptions;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchGrpc;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.InitialCluster;
import dev.etcdj.server.durable.MemberStorage;
import dev.etcdj.server.durable.snapshot.SnapshotFiles;
import dev.etcdj.server.durable.snapshot.SnapshotInstall;
import dev.etcdj.server.embed.EtcdCluster;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.server.embed.MovableClock;
import dev.etcdj.server.member.RunningMember;
import dev.etcdj.wal.FaultyFileStore;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.WalConfig;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: ten minutes after an incident, and also after the member's restart, `doctor` names it
/// and says that it is over.
///
/// Method: embedded members with a movable clock.
@EnabledIfSystemProperty(named = "slow", matches = ".*")
class HistoryCommandsTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final Duration SAMPLE = Duration.ofSeconds(10);
  private static final String DOCTOR = "doctor --window 100ms";
  private static final String FIRST_ENTRY = "\"entries\":\\[\\{[^}]*";

  @TempDir Path folder;
  private final MovableClock clock = new MovableClock();
  private final FaultyFileStore walDisk = new FaultyFileStore();
  private String endpoint;

  private String run(String line) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Map<String, String> environment =
        Map.of("ETCDCTL_ENDPOINTS", endpoint, "ETCDCTL_COMMAND_TIMEOUT", "60s");
    Etcdctl.run(
        List.of(line.split(" ")),
        new Console(InputStream.nullInputStream(), out, out, environment));
    return out.toString(StandardCharsets.UTF_8);
  }

  /// Repeats `attempt` until its output matches.
  private static String await(String pattern, Callable<String> attempt) throws Exception {
    long end = System.nanoTime() + PATIENCE.toNanos();
    while (true) {
      String output = attempt.call();
      if (Pattern.compile(pattern).matcher(output).find()) {
        return output;
      }
      assertTrue(System.nanoTime() < end, pattern + " is not in " + output);
    }
  }

  /// A member takes the sample that is due before it sends its history.
  private void pass(Duration time) {
    clock.advance(time);
    run("top --at 1m");
  }

  /// Only the WAL is in memory, where the test decides how long an fsync takes.
  private RunningMember start() throws Exception {
    List<URI> anyPort = List.of(URI.create("http://127.0.0.1:0"));
    ServerConfig settings =
        ServerConfig.builder()
            .storage(storage -> storage.dataDir(folder))
            .clients(clients -> clients.urls(anyPort))
            .peers(peers -> peers.urls(anyPort))
            .identity(identity -> identity.advertiseClientUrls(anyPort))
            .build();
    RunningMember.StorageOpener opener =
        (config, options, logBytes, _) -> {
          DataDir dir = new DataDir(folder);
          dir.prepare();
          LmdbBackend store =
              LmdbBackend.open(dir.snap(), LmdbOptions.DEFAULT.withUnsafeNoFsync(true), options);
          return MemberStorage.open(
              config,
              Wal.exists(walDisk, dir.wal()) ? null : InitialCluster.of(config),
              walDisk,
              new WalConfig(4 << 20, false, 1),
              logBytes,
              store,
              new SnapshotInstall(store, new SnapshotFiles(dir.snap()), () -> {}));
        };
    RunningMember member = RunningMember.start(settings, clock, opener);
    member.ready().get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    endpoint = "http://127.0.0.1:" + member.clientAddresses().getFirst().getPort();
    return member;
  }

  private ManagedChannel connect() {
    return NettyChannelBuilder.forAddress("127.0.0.1", URI.create(endpoint).getPort())
        .flowControlWindow(64 << 10)
        .usePlaintext()
        .build();
  }

  private static PutRequest put(String key, int bytes) {
    return PutRequest.newBuilder()
        .setKey(copyFromUtf8(key))
        .setValue(ByteString.copyFrom(new byte[bytes]))
        .build();
  }

  private static void watchWithoutReading(ManagedChannel channel, String folder) {
    ClientCall<WatchRequest, WatchResponse> call =
        channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
    call.start(new ClientCall.Listener<>() {}, new Metadata());
    call.sendMessage(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(copyFromUtf8(folder + "/"))
                    .setRangeEnd(copyFromUtf8(folder + "0"))
                    .setStartRevision(1))
            .build());
  }

  /// Each load is twice what its rule needs, because a sample may end in the middle of it.
  private void plantCulprits() throws Exception {
    ManagedChannel watcher = connect();
    ManagedChannel writer = connect();
    ManagedChannel lister = connect();
    try {
      for (int i = 0; i < 32; i++) {
        KVGrpc.newBlockingStub(writer).put(put("/app/reports/" + i, 1 << 20));
      }
      pass(SAMPLE);

      KVGrpc.newBlockingStub(writer).put(put("/app/pods/a", 1 << 20));
      for (int i = 0; i < 100; i++) {
        KVGrpc.newBlockingStub(lister)
            .range(
                RangeRequest.newBuilder()
                    .setKey(copyFromUtf8("/app/pods/"))
                    .setRangeEnd(copyFromUtf8("/app/pods0"))
                    .build());
      }
      await(FIRST_ENTRY + "\"reads\":100,", () -> run("top --by client --sort bytes -w json"));
      for (int i = 0; i < 12; i++) {
        Futures.allAsList(
                Stream.generate(() -> KVGrpc.newFutureStub(writer).put(put("/app/hot", 1)))
                    .limit(100)
                    .toList())
            .get();
      }
      pass(SAMPLE);

      watchWithoutReading(lister, "/idle");
      watchWithoutReading(watcher, "/app");
      walDisk.reportSyncsOf(TimeUnit.MILLISECONDS.toNanos(100));
      await(
          "(?s)^(?=.*watch events from default\\. Not over)(?=.*is slow\\. Not over)",
          () -> {
            for (int i = 0; i < 5; i++) {
              KVGrpc.newBlockingStub(writer).put(put("/slow", 1));
            }
            pass(SAMPLE);
            return run(DOCTOR);
          });
      walDisk.reportSyncsOf(0);
      await(
          FIRST_ENTRY + "\"stalled_seconds\":(?!0\\.0\\b)", () -> run("top --by watcher -w json"));
    } finally {
      List.of(watcher, writer, lister).forEach(ManagedChannel::shutdownNow);
    }
    await("watch streams: 0", () -> run("top --by watcher --count 1"));
    pass(SAMPLE);
  }

  private void assertCulpritsAreNamed() throws Exception {
    String all =
        Stream.of(
                "were added to the prefix /app/reports/",
                "The key /app/hot is written very often",
                "The client 127.0.0.1:\\d+ reads the same keys again and again",
                "The client 127.0.0.1:\\d+ does not read its watch events from default",
                "The disk of default, the leader, is slow")
            .map(culprit -> "(?=.*" + culprit + "\\. Over at)")
            .collect(Collectors.joining("", "(?s)^", ""));
    await(all, () -> run(DOCTOR));
    await(
        "% +/app/hot ",
        () -> run(run(DOCTOR).replaceAll("(?s).*(top --at \\S+ --by key).*", "$1")));
  }

  @Test
  void fiveCulpritsAreNamedTenMinutesLater() throws Exception {
    try (RunningMember _ = start()) {
      await("The history of default", () -> run(DOCTOR));
      assertEquals(
          "last: 0 writes, 0 reads",
          run("top --by client --count 1").replaceAll("(?s)last \\S+(: .*? reads).*", "last$1"));
      plantCulprits();
      pass(Duration.ofMinutes(10));
      assertCulpritsAreNamed();
      assertFalse(run(DOCTOR + " --since 5m").contains("/app/hot"));
    }
    try (RunningMember _ = start()) {
      await("The history of default", () -> run(DOCTOR));
      assertCulpritsAreNamed();
      await(
          "\"healthy\":true.*\"findings\":\\[\\].*\"kind\":\"hot-key\"",
          () -> run(DOCTOR + " -w json"));
    }
  }

  @Test
  void lostKeysAreToldWithTheirUndoAlsoAfterARestart() throws Exception {
    String told =
        "(?s)120 of the 120 keys under /orders/ were deleted.*The client was 127.0.0.1:.*Undo: etcdutl-j undo --revision 121 --through-revision \\d+ --last-values '?/orders/";
    try (RunningMember _ = start()) {
      ManagedChannel writer = connect();
      for (int i = 0; i < 120; i++) {
        KVGrpc.newBlockingStub(writer).put(put("/orders/" + i, 1));
      }
      writer.shutdownNow();
      run("del --prefix /orders/");
      await(told, () -> run(DOCTOR));
      pass(Duration.ofMinutes(10));
    }
    try (RunningMember _ = start()) {
      await(told, () -> run(DOCTOR));
      assertFalse(run(DOCTOR + " --since 5m").contains("were deleted"));
    }
  }

  @Test
  void aFailingBackupAndRefusedLoginsAreRecorded() throws Exception {
    Path share = folder.resolve("share");
    Files.createSymbolicLink(share, Files.createDirectory(folder.resolve("disk")));
    String url = Files.createDirectory(share.resolve("backup")).toString();
    try (EtcdServer server =
        EtcdServer.builder()
            .clock(clock)
            .settings(config -> config.backup(backup -> backup.url(url)))
            .start()) {
      endpoint = server.endpoint();
      // A new member starts only if it can read its backup, so the backup breaks afterwards.
      Path broken = folder.resolve("broken");
      Files.createSymbolicLink(broken, Files.createFile(folder.resolve("file")));
      Files.move(broken, share, StandardCopyOption.ATOMIC_MOVE);
      List.of("user add root:secret", "user grant-role root root", "auth enable")
          .forEach(this::run);
      await(
          "(?s)The history(?=.*reports the state failing)(?=.*\\d logins failed)",
          () -> {
            for (int i = 0; i < 10; i++) {
              run("get k --user nobody:wrong");
            }
            clock.advance(SAMPLE);
            return run(DOCTOR + " --user root:secret");
          });
    }
  }

  /// An embedded member cannot be killed, so its file is put back to what a kill would have left.
  /// On a busy machine the member may not lead any more when it stops; then the test tries again.
  @Test
  void aKilledLeaderIsNamedTenMinutesLater() throws Exception {
    String named =
        "(?s)(\\S+) was killed or crashed, [^\\n]* Over at .*after the leader \\1 was killed";
    try (EtcdCluster cluster =
        EtcdServer.builder()
            .dataDir(folder)
            .clock(clock)
            .settings(config -> config.storage(storage -> storage.unsafeNoFsync(true)))
            .startCluster(3)) {
      endpoint = cluster.endpoints().getFirst();
      await(
          named,
          () -> {
            await("The history of \\S+, \\S+, ", () -> run(DOCTOR));
            int leader = cluster.leader();
            Path file = new DataDir(folder.resolve("m" + leader)).history();
            byte[] beforeShutdown = Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
            cluster.stop(leader);
            Files.write(file, beforeShutdown);
            cluster.restart(leader);
            return run(DOCTOR);
          });
      pass(Duration.ofMinutes(10));
      await(named, () -> run(DOCTOR));
    }
  }
}
