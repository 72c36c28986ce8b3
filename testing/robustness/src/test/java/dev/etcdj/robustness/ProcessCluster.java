package dev.etcdj.robustness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.HashKVRequest;
import dev.etcdj.proto.etcdserverpb.HashKVResponse;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.MemberAddRequest;
import dev.etcdj.proto.etcdserverpb.MemberPromoteRequest;
import dev.etcdj.proto.etcdserverpb.MemberRemoveRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.StatusRequest;
import dev.etcdj.proto.etcdserverpb.StatusResponse;
import dev.etcdj.testkit.MemberProcess;
import dev.etcdj.testkit.MemberSpec;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import java.util.stream.Stream;

/// A cluster of member processes on loopback ports, with one channel to each.
final class ProcessCluster implements AutoCloseable {
  private static final Duration START = Duration.ofSeconds(120);
  private static final Duration STATUS = Duration.ofSeconds(20);

  private final Path folder;
  private final IntUnaryOperator front;
  private final String[] flags;

  // Grow while clients read them.
  private final List<MemberProcess> members = new CopyOnWriteArrayList<>();
  private final List<ManagedChannel> channels = new CopyOnWriteArrayList<>();
  private final List<Integer> voters = new CopyOnWriteArrayList<>();

  /// @param flags further flags for every member
  ProcessCluster(Path folder, int size, String... flags) throws Exception {
    this(folder, size, MemberProcess.javaCommand(), port -> port, flags);
  }

  /// @param program what runs a member, given its flags
  /// @param front from a member's peer port to the port that the others are told, which leads there
  /// @param flags further flags for every member
  ProcessCluster(
      Path folder, int size, List<String> program, IntUnaryOperator front, String... flags)
      throws Exception {
    this.folder = folder;
    this.front = front;
    this.flags = flags;
    List<MemberSpec> founders = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      founders.add(newSpec(i));
      voters.add(i);
    }
    founders.forEach(spec -> addProcess(spec.formCluster(founders), program));
  }

  private MemberSpec newSpec(int i) throws IOException {
    MemberSpec spec = new MemberSpec("m" + i, folder.resolve("m" + i)).set(flags);
    return spec.advertisePeerUrl("http://127.0.0.1:" + front.applyAsInt(spec.peerPort()));
  }

  private void addProcess(MemberSpec spec, List<String> program) {
    channels.add(
        NettyChannelBuilder.forAddress("127.0.0.1", spec.clientPort())
            .usePlaintext()
            .maxInboundMessageSize(64 << 20)
            .build());
    members.add(new MemberProcess(spec, program));
  }

  /// Adds a member as a learner and makes it a voter when it has caught up.
  ///
  /// @param program what runs it, given its flags
  void join(List<String> program) throws Exception {
    int i = size();
    MemberSpec spec = newSpec(i);
    MemberAddRequest learner =
        MemberAddRequest.newBuilder().addPeerURLs(spec.peerUrl()).setIsLearner(true).build();
    long id = change(voters.getLast(), cluster -> cluster.memberAdd(learner).getMember().getID());
    Stream<MemberSpec> others = voters.stream().map(n -> member(n).spec());
    addProcess(spec.joinCluster(Stream.concat(others, Stream.of(spec)).toList()), program);
    members.get(i).start();
    MemberPromoteRequest promotion = MemberPromoteRequest.newBuilder().setID(id).build();
    change(voters.getLast(), cluster -> cluster.memberPromote(promotion));
    members.get(i).awaitHealthy(START);
    voters.add(i);
  }

  long id(int i) {
    return status(i, STATUS).getHeader().getMemberId();
  }

  /// Removes member `i`, whose process must end by itself.
  void remove(int i) throws Exception {
    long id = id(i);
    assertTrue(voters.remove((Integer) i));
    askForRemoval(id, voters.getLast());
    members.get(i).awaitExit(START);
    channels.get(i).shutdownNow();
  }

  /// Only asks member `asked` for the removal.
  void askForRemoval(long id, int asked) throws Exception {
    MemberRemoveRequest removal = MemberRemoveRequest.newBuilder().setID(id).build();
    change(asked, cluster -> cluster.memberRemove(removal));
  }

  /// Asks a voter for a change of the members until it is made: refused are those that come too
  /// soon after another.
  private <T> T change(int asked, Function<ClusterGrpc.ClusterBlockingStub, T> request)
      throws Exception {
    for (int attempt = 0; ; attempt++) {
      try {
        return request.apply(
            ClusterGrpc.newBlockingStub(channel(asked)).withDeadlineAfter(20, TimeUnit.SECONDS));
      } catch (StatusRuntimeException refused) {
        boolean tooSoon =
            refused.getStatus().getCode() == Status.Code.FAILED_PRECONDITION
                || "etcdserver: unhealthy cluster".equals(refused.getStatus().getDescription());
        if (attempt == 600 || !tooSoon) {
          throw refused;
        }
        Thread.sleep(100);
      }
    }
  }

  /// Numbers of the members that clients talk to: not those that were removed, or are learners.
  List<Integer> voters() {
    return voters;
  }

  void start() throws Exception {
    for (MemberProcess member : members) {
      member.start();
    }
    awaitHealthy();
  }

  void awaitHealthy() throws Exception {
    for (MemberProcess member : members) {
      member.awaitHealthy(START);
    }
  }

  int size() {
    return members.size();
  }

  MemberProcess member(int i) {
    return members.get(i);
  }

  int clientPort(int i) {
    return member(i).spec().clientPort();
  }

  ManagedChannel channel(int i) {
    return channels.get(i);
  }

  /// Makes a gRPC channel that backs off from a dead member try again at once.
  void reconnect() {
    channels.forEach(ManagedChannel::resetConnectBackoff);
  }

  /// The member that leads: of those that say so the one with the highest term, since one that is
  /// cut off may not have noticed. Waits until there is one.
  int leader() throws InterruptedException {
    for (int look = 0; look < 300; look++) {
      int leader = -1;
      long term = 0;
      for (int i : voters) {
        StatusResponse status = status(i);
        if (status.getLeader() == status.getHeader().getMemberId() && status.getRaftTerm() > term) {
          leader = i;
          term = status.getRaftTerm();
        }
      }
      if (leader >= 0) {
        return leader;
      }
      reconnect();
      Thread.sleep(100);
    }
    throw new AssertionError("nobody leads");
  }

  /// The term that the voters are in.
  long term() throws InterruptedException {
    return status(leader(), STATUS).getRaftTerm();
  }

  /// Empty when member `i` does not answer.
  private StatusResponse status(int i) {
    try {
      return status(i, Duration.ofSeconds(1));
    } catch (StatusRuntimeException silent) {
      return StatusResponse.getDefaultInstance();
    }
  }

  private StatusResponse status(int i, Duration limit) {
    return MaintenanceGrpc.newBlockingStub(channel(i))
        .withDeadlineAfter(limit.toMillis(), TimeUnit.MILLISECONDS)
        .status(StatusRequest.getDefaultInstance());
  }

  /// Whether member `i` answers a linearizable read within a second.
  boolean answers(int i) {
    try {
      return read(i, Duration.ofSeconds(1)) > 0;
    } catch (StatusRuntimeException silent) {
      return false;
    }
  }

  /// The current revision, by a linearizable read through member `i`.
  long revision(int i) {
    return read(i, Duration.ofSeconds(20));
  }

  private long read(int i, Duration limit) {
    return KVGrpc.newBlockingStub(channel(i))
        .withDeadlineAfter(limit.toMillis(), TimeUnit.MILLISECONDS)
        .withWaitForReady()
        .range(
            RangeRequest.newBuilder()
                .setKey(com.google.protobuf.ByteString.copyFromUtf8("x"))
                .setCountOnly(true)
                .build())
        .getHeader()
        .getRevision();
  }

  /// HashKV of member `i` at `revision`, which it has applied.
  HashKVResponse hash(int i, long revision) {
    return MaintenanceGrpc.newBlockingStub(channel(i))
        .withDeadlineAfter(30, TimeUnit.SECONDS)
        .withWaitForReady()
        .hashKV(HashKVRequest.newBuilder().setRevision(revision).build());
  }

  /// All members must have applied `revision`, and hold the same up to there.
  void compareMembers(long revision) {
    List<Integer> hashes = new ArrayList<>();
    for (int i : voters) {
      assertTrue(revision(i) >= revision);
      hashes.add(hash(i, revision).getHash());
    }
    assertEquals(1, hashes.stream().distinct().count(), () -> "HashKV differs: " + hashes);
  }

  /// Whether compression makes the store of member `i` smaller.
  boolean storesCompressed(int i) throws Exception {
    String metrics = member(i).get("/metrics");
    return gauge(metrics, "etcdj_mvcc_db_logical_size_in_bytes")
        > 1.5 * gauge(metrics, "etcd_mvcc_db_total_size_in_use_in_bytes");
  }

  private static double gauge(String metrics, String name) {
    String line =
        metrics.lines().filter(each -> each.startsWith(name + " ")).findFirst().orElseThrow();
    return Double.parseDouble(line.substring(name.length() + 1));
  }

  @Override
  public void close() throws Exception {
    for (ManagedChannel channel : channels) {
      channel.shutdownNow();
    }
    for (MemberProcess member : members) {
      member.close();
    }
  }
}
