package dev.etcdj.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.MemberAddRequest;
import dev.etcdj.proto.etcdserverpb.StatusResponse;
import dev.etcdj.testkit.MemberSpec;
import io.grpc.CallOptions;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Members that join one after the other, each real etcd or ours.
final class Cluster implements AutoCloseable {
  private static final int CALL_SECONDS = 20;
  private static final int ATTEMPTS = 100;

  private final Path etcd;
  private final Listener listener;
  private final String[] furtherFlags;
  private final List<Target> members = new ArrayList<>();

  /// What a member is.
  enum Kind {
    ETCD,
    OURS
  }

  /// @param etcd the binary of the one kind
  Cluster(Path etcd, Listener listener, String... furtherFlags) {
    this.etcd = etcd;
    this.listener = listener;
    this.furtherFlags = furtherFlags;
  }

  /// Starts one more member; the first one begins the cluster.
  void join(Kind kind) throws Exception {
    MemberSpec spec = Target.newSpec(listener, members.stream().map(Target::spec).toList());
    spec.set(furtherFlags);
    if (!members.isEmpty()) {
      MemberAddRequest request = MemberAddRequest.newBuilder().addPeerURLs(spec.peerUrl()).build();
      // Refused while a member was not in touch for five seconds.
      untilTaken(() -> ask(members.getFirst(), Verb.MEMBER_ADD, request));
    }
    members.add(
        switch (kind) {
          case ETCD -> EtcdProcess.start(etcd, listener, spec);
          case OURS -> OwnServer.start(listener, spec);
        });
    try {
      long began = System.nanoTime();
      new Player(members.getLast()).awaitServing(() -> helpEtcdJoin(System.nanoTime() - began));
    } catch (AssertionError notServing) {
      throw new AssertionError(notServing.getMessage() + describeMembers(), notServing);
    }
  }

  /// A member of etcd that has caught up by a snapshot may not serve before another entry is
  /// applied. A leader of ours sees to that, one of etcd does not.
  private void helpEtcdJoin(long waitedNanos) {
    if (waitedNanos > TimeUnit.SECONDS.toNanos(5)
        && members.size() > 2
        && members.getFirst() instanceof EtcdProcess
        && members.getLast() instanceof EtcdProcess) {
      ByteString none = ByteString.copyFromUtf8("no such key");
      ask(members.getFirst(), Verb.DELETE, DeleteRangeRequest.newBuilder().setKey(none).build());
    }
  }

  /// A new member can report an older storage version for up to 4 s (RAFT-164).
  void awaitStorageVersion() throws InterruptedException {
    for (Target member : members) {
      untilTaken(
          () -> {
            StatusResponse status =
                (StatusResponse) ask(member, Verb.STATUS, Verb.STATUS.request());
            assertEquals("3.7.0", status.getStorageVersion(), member.name());
          });
    }
  }

  private String describeMembers() throws IOException {
    StringBuilder all = new StringBuilder();
    for (Target member : members) {
      all.append("\n--- ").append(member.name()).append('\n').append(member.lastWords());
      try {
        all.append(ask(member, Verb.STATUS, Verb.STATUS.request()));
      } catch (StatusRuntimeException noStatus) {
        all.append(noStatus);
      }
    }
    return all.toString();
  }

  List<Target> members() {
    return members;
  }

  /// Asks one member once.
  static Message ask(Target member, Verb verb, Message request) {
    return ClientCalls.blockingUnaryCall(
        member.channel(),
        verb.method(),
        CallOptions.DEFAULT.withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS),
        request);
  }

  /// Tries again for a while what is refused, or not as it should be yet.
  static void untilTaken(Runnable attempt) throws InterruptedException {
    for (int i = 1; ; i++) {
      try {
        attempt.run();
        return;
      } catch (StatusRuntimeException | AssertionError notYet) {
        if (i == ATTEMPTS) {
          throw notYet;
        }
        Thread.sleep(200);
      }
    }
  }

  @Override
  public void close() throws Exception {
    for (Target member : members) {
      member.close();
    }
  }
}
