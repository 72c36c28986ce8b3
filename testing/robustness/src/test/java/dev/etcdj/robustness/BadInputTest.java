package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.testkit.MemberProcess;
import dev.etcdj.testkit.MemberSpec;
import dev.etcdj.testkit.SmallDisk;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Guarantee: what cannot be used is refused with one line that says what is wrong and with the
/// documented exit status, and nothing that was stored is touched.
///
/// Method: a real process for each case; where data is damaged on purpose, the undamaged rest must
/// still be there once the damage is undone.
@Slow
class BadInputTest {
  @TempDir Path folder;
  private MemberSpec spec;

  @BeforeEach
  void choosePorts() throws IOException {
    spec = new MemberSpec("default", folder.resolve("data"));
  }

  private record Ended(int exit, String output) {
    /// The last line, which says why.
    String reason() {
      String[] lines = output.strip().split("\n");
      return lines[lines.length - 1];
    }
  }

  private Ended run(String... arguments) throws Exception {
    return run(List.of(arguments), List.of());
  }

  private Ended run(List<String> arguments, List<String> prefix) throws Exception {
    List<String> command = new ArrayList<>(prefix);
    command.addAll(MemberProcess.javaCommand());
    command.addAll(arguments);
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertTrue(process.waitFor(120, TimeUnit.SECONDS), output);
    return new Ended(process.exitValue(), output);
  }

  private MemberProcess member() {
    return new MemberProcess(spec);
  }

  private void putOne(String key) {
    withChannel(
        channel ->
            KVGrpc.newBlockingStub(channel)
                .withDeadlineAfter(20, TimeUnit.SECONDS)
                .put(
                    PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setValue(ByteString.copyFromUtf8("value of " + key))
                        .build()));
  }

  private long count() {
    long[] count = new long[1];
    withChannel(
        channel ->
            count[0] =
                KVGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(20, TimeUnit.SECONDS)
                    .range(
                        RangeRequest.newBuilder()
                            .setKey(ByteString.copyFrom(new byte[1]))
                            .setRangeEnd(ByteString.copyFrom(new byte[1]))
                            .setCountOnly(true)
                            .build())
                    .getCount());
    return count[0];
  }

  private interface Use {
    void of(ManagedChannel channel);
  }

  private void withChannel(Use use) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", spec.clientPort()).usePlaintext().build();
    try {
      use.of(channel);
    } finally {
      channel.shutdownNow();
    }
  }

  /// Makes a data directory with a few keys in it; the member has ended.
  private void dataWithKeys(int keys, boolean killed, String... flags) throws Exception {
    MemberSpec once = new MemberSpec("default", spec.dataDir(), spec.clientPort(), spec.peerPort());
    try (MemberProcess member = new MemberProcess(once.set(flags))) {
      member.start();
      member.awaitHealthy(Duration.ofSeconds(120));
      for (int i = 0; i < keys; i++) {
        putOne("key-" + i);
      }
      if (killed) {
        member.kill();
      } else {
        assertEquals(143, member.terminate());
      }
    }
  }

  private Path segment() throws IOException {
    try (DirectoryStream<Path> segments =
        Files.newDirectoryStream(folder.resolve("data/member/wal"), "*.wal")) {
      return segments.iterator().next();
    }
  }

  @Test
  void anUnknownFlag() throws Exception {
    Ended ended = run("--bogus");
    assertEquals(2, ended.exit());
    assertTrue(ended.output().startsWith("flag provided but not defined: -bogus"), ended.output());
  }

  @Test
  void aMalformedUrl() throws Exception {
    Ended ended = run("--listen-client-urls", "127.0.0.1:2379");
    assertEquals(2, ended.exit());
    assertTrue(ended.output().startsWith("invalid value \"127.0.0.1:2379\""), ended.output());
  }

  @Test
  void anInitialClusterWithoutThisMember() throws Exception {
    Ended ended =
        run(
            "--data-dir", folder.resolve("data").toString(),
            "--name", "a",
            "--initial-cluster", "b=http://127.0.0.1:1");
    assertEquals(1, ended.exit());
    assertTrue(
        ended.reason().contains("couldn't find local name \\\"a\\\" in the initial cluster"),
        ended.output());
    assertFalse(Files.exists(folder.resolve("data")), "a refused start left a data directory");
  }

  @Test
  void aLockedDataDirectory() throws Exception {
    try (MemberProcess first = member()) {
      first.start();
      first.awaitHealthy(Duration.ofSeconds(120));
      putOne("a");
      Path received = Files.writeString(folder.resolve("data/member/snap/tmp1.snap.db"), "half");
      Ended second = run(new MemberSpec("default", spec.dataDir()).flags(), List.of());
      assertEquals(1, second.exit());
      assertTrue(
          second.reason().contains("in use") || second.reason().contains("lock"), second.output());
      assertTrue(Files.exists(received), "what the first member is working on was removed");
      assertEquals(1, count());
    }
  }

  @Test
  void aDataDirectoryThatIsAFile() throws Exception {
    Files.writeString(folder.resolve("data"), "not a folder");
    Ended ended = run(spec.flags(), List.of());
    assertEquals(1, ended.exit());
    assertTrue(ended.reason().contains("cannot access data directory"), ended.output());
  }

  @Test
  void aDataDirectoryThatCannotBeWritten() throws Exception {
    Path data = Files.createDirectory(folder.resolve("data"));
    Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("r-xr-xr-x"));
    Ended ended = run(spec.flags(), withoutPrivileges());
    assertEquals(1, ended.exit());
    assertTrue(ended.reason().contains("permission denied"), ended.output());
  }

  /// Root may write anywhere, unless it gives its capabilities away.
  private static List<String> withoutPrivileges() {
    if (!System.getProperty("user.name").equals("root")) {
      return List.of();
    }
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/setpriv")), "needs setpriv");
    return List.of("setpriv", "--bounding-set", "-all", "--inh-caps", "-all");
  }

  @Test
  void anOccupiedClientPort() throws Exception {
    try (ServerSocket _ =
        new ServerSocket(spec.clientPort(), 1, InetAddress.getByName("127.0.0.1"))) {
      Ended ended = run(spec.flags(), List.of());
      assertEquals(1, ended.exit());
      assertTrue(ended.output().contains("address already in use"), ended.output());
    }
  }

  @Test
  void anOccupiedPeerPort() throws Exception {
    try (ServerSocket _ =
        new ServerSocket(spec.peerPort(), 1, InetAddress.getByName("127.0.0.1"))) {
      Ended ended = run(spec.flags(), List.of());
      assertEquals(1, ended.exit());
      assertTrue(
          ended.output().toLowerCase(java.util.Locale.ROOT).contains("in use"), ended.output());
    }
  }

  @Test
  void aLogDamagedInTheMiddle() throws Exception {
    dataWithKeys(20, true);
    Path segment = segment();
    byte[] before = Files.readAllBytes(segment);
    int offset = indexOf(before, "value of key-3".getBytes(StandardCharsets.UTF_8));
    flip(segment, offset);
    Ended ended = run(spec.flags(), List.of());
    assertEquals(1, ended.exit());
    assertTrue(ended.reason().contains(segment.getFileName().toString()), ended.output());
    assertTrue(ended.reason().contains("at byte"), ended.output());
    flip(segment, offset);
    restartHolds(20);
  }

  @Test
  void aTornTailIsCut() throws Exception {
    // The store never holds a write that a crash has torn, so it must not commit the last put.
    dataWithKeys(20, true, "--backend-batch-interval=1h");
    Path segment = segment();
    byte[] content = Files.readAllBytes(segment);
    int offset = indexOf(content, "value of key-19".getBytes(StandardCharsets.UTF_8));
    // A crash leaves zeros where a write did not arrive; the file keeps its size.
    Arrays.fill(content, offset + 4, content.length, (byte) 0);
    Files.write(segment, content);
    try (MemberProcess member = member()) {
      member.start();
      member.awaitHealthy(Duration.ofSeconds(120));
      assertTrue(count() >= 19, "more than the torn record was lost");
    }
  }

  @Test
  void aForeignStore() throws Exception {
    dataWithKeys(3, false);
    Path db = folder.resolve("data/member/snap/db");
    byte[] before = Files.readAllBytes(db);
    Files.writeString(db, "this is no database, ".repeat(1000));
    Ended ended = run(spec.flags(), List.of());
    assertEquals(1, ended.exit());
    assertTrue(ended.reason().contains(db.getFileName().toString()), ended.output());
    Files.write(db, before);
    restartHolds(3);
  }

  /// A damaged directory of etcd is not converted, and its WAL is not cut.
  @Test
  void aDamagedDataDirectoryOfEtcd() throws Exception {
    Path snap = Files.createDirectories(folder.resolve("data/member/snap"));
    Path wal = Files.createDirectories(folder.resolve("data/member/wal"));
    ByteBuffer store = ByteBuffer.allocate(8192).order(ByteOrder.LITTLE_ENDIAN);
    store.putShort(8, (short) 4).putInt(16, 0xED0CDAED).putInt(20, 2);
    Files.write(snap.resolve("db"), store.array());
    Files.write(wal.resolve("0000000000000000-0000000000000000.wal"), new byte[100]);
    Files.writeString(snap.resolve("tmp123"), "etcd's own");
    String before = contents(folder.resolve("data"));
    Ended ended = run(spec.flags(), List.of());
    assertEquals(1, ended.exit());
    assertTrue(ended.reason().contains("cannot convert etcd's data directory"), ended.output());
    assertTrue(ended.reason().contains("db at byte 0: expected a bbolt meta page"), ended.output());
    assertEquals(before, contents(folder.resolve("data")));
  }

  /// Names, sizes and times of change.
  private static String contents(Path above) throws IOException {
    StringBuilder found = new StringBuilder();
    try (Stream<Path> paths = Files.walk(above)) {
      for (Path path : paths.sorted().toList()) {
        found.append(path).append(' ').append(Files.size(path));
        found.append(' ').append(Files.getLastModifiedTime(path)).append('\n');
      }
    }
    return found.toString();
  }

  @Test
  void aFolderForTemporaryFilesWhereNothingCanBeExecuted() throws Exception {
    try (SmallDisk disk = SmallDisk.mount(folder.resolve("temporary"), 8)) {
      disk.remount("noexec");
      String option = "JAVA_TOOL_OPTIONS=-Djava.io.tmpdir=" + disk.folder().toAbsolutePath();
      try (MemberProcess member = member().under("env", option)) {
        member.start();
        member.awaitHealthy(Duration.ofSeconds(120));
        putOne("a");
      }
    }
  }

  @Test
  void aTruncatedStore() throws Exception {
    dataWithKeys(3, false);
    Path db = folder.resolve("data/member/snap/db");
    byte[] before = Files.readAllBytes(db);
    Files.write(db, Arrays.copyOf(before, before.length / 2));
    Ended ended = run(spec.flags(), List.of());
    assertEquals(1, ended.exit());
    assertTrue(ended.reason().contains(db.toString()), ended.output());
    Files.write(db, before);
    restartHolds(3);
  }

  @Test
  void theDataOfAnotherCluster() throws Exception {
    dataWithKeys(3, false);
    Path mine = folder.resolve("data");
    Path other = folder.resolve("other");
    Files.move(mine, other);
    choosePorts();
    dataWithKeys(1, false);
    Path swapped = folder.resolve("data/member/wal");
    Files.move(swapped, folder.resolve("wal-of-this"));
    Files.move(other.resolve("member/wal"), swapped);
    Ended ended = run(spec.flags(), List.of());
    assertEquals(1, ended.exit());
    assertTrue(ended.reason().contains("another cluster"), ended.output());
  }

  @Test
  void garbageOnTheClientPort() throws Exception {
    try (MemberProcess member = member()) {
      member.start();
      member.awaitHealthy(Duration.ofSeconds(120));
      putOne("a");
      for (byte[] garbage :
          List.of(
              new byte[] {0, 1, 2, 3, (byte) 0xff, (byte) 0xfe},
              "GET /nothing HTTP/1.1\r\nHost: x\r\n\r\n".getBytes(StandardCharsets.US_ASCII),
              "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\nrubbish".getBytes(StandardCharsets.US_ASCII))) {
        try (Socket socket = new Socket("127.0.0.1", spec.clientPort())) {
          OutputStream out = socket.getOutputStream();
          out.write(garbage);
          out.flush();
          // What is too little to tell counts as silence, which ends after 10 s.
          socket.setSoTimeout(20_000);
          assertTrue(socket.getInputStream().read() >= -1);
        }
      }
      assertEquals(1, count());
    }
  }

  @Test
  void aFullDisk() throws Exception {
    try (SmallDisk small = SmallDisk.mount(folder.resolve("small"), 80)) {
      Files.createSymbolicLink(
          folder.resolve("data"), Files.createDirectory(small.folder().resolve("d")));
      int written = fillUp(small);
      assertTrue(written > 0);
      small.free();
      restartHoldsAtLeast(written);
    }
  }

  /// Fills the disk under a running member; it may refuse writes or end, but what it acknowledged
  /// must be there afterwards.
  private int fillUp(SmallDisk small) throws Exception {
    int acknowledged = 0;
    try (MemberProcess member = member()) {
      member.start();
      member.awaitHealthy(Duration.ofSeconds(120));
      // Otherwise the commit of the start's entries may find the disk full before the first put.
      commitStore();
      small.fill();
      for (int i = 0; i < 200; i++) {
        try {
          putOne("key-" + i);
          acknowledged++;
        } catch (io.grpc.StatusRuntimeException refused) {
          break;
        }
      }
    }
    return acknowledged;
  }

  /// A physical compaction responds when the store has committed.
  private void commitStore() {
    withChannel(
        channel ->
            KVGrpc.newBlockingStub(channel)
                .withDeadlineAfter(20, TimeUnit.SECONDS)
                .compact(CompactionRequest.newBuilder().setRevision(1).setPhysical(true).build()));
  }

  private void restartHolds(int keys) throws Exception {
    try (MemberProcess member = member()) {
      member.start();
      member.awaitHealthy(Duration.ofSeconds(120));
      assertEquals(keys, count());
    }
  }

  private void restartHoldsAtLeast(int keys) throws Exception {
    try (MemberProcess member = member()) {
      member.start();
      member.awaitHealthy(Duration.ofSeconds(120));
      assertTrue(count() >= keys, () -> "fewer than " + keys);
    }
  }

  private static void flip(Path file, int offset) throws IOException {
    try (RandomAccessFile access = new RandomAccessFile(file.toFile(), "rw")) {
      access.seek(offset);
      int value = access.read();
      access.seek(offset);
      access.write(value ^ 0xff);
    }
  }

  private static int indexOf(byte[] content, byte[] wanted) {
    for (int i = 0; i <= content.length - wanted.length; i++) {
      if (Arrays.equals(content, i, i + wanted.length, wanted, 0, wanted.length)) {
        return i;
      }
    }
    throw new AssertionError("not in the file: " + new String(wanted, StandardCharsets.UTF_8));
  }
}
