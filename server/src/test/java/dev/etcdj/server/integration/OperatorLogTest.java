package dev.etcdj.server.integration;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.google.protobuf.ByteString;
import dev.etcdj.proto.authpb.Permission;
import dev.etcdj.proto.authpb.UserAddOptions;
import dev.etcdj.proto.etcdserverpb.AuthDisableRequest;
import dev.etcdj.proto.etcdserverpb.AuthEnableRequest;
import dev.etcdj.proto.etcdserverpb.AuthGrpc;
import dev.etcdj.proto.etcdserverpb.AuthRoleAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleDeleteRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.etcdj.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserAddRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserDeleteRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.etcdj.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.etcdj.proto.etcdserverpb.AuthenticateRequest;
import dev.etcdj.proto.etcdserverpb.ClusterGrpc;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.DefragmentRequest;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.MaintenanceGrpc;
import dev.etcdj.proto.etcdserverpb.MemberAddRequest;
import dev.etcdj.proto.etcdserverpb.MemberPromoteRequest;
import dev.etcdj.proto.etcdserverpb.MemberRemoveRequest;
import dev.etcdj.proto.etcdserverpb.MemberUpdateRequest;
import dev.etcdj.proto.etcdserverpb.MoveLeaderRequest;
import dev.etcdj.server.config.ClusterConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.embed.EtcdServer;
import dev.etcdj.testkit.FreePorts;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.net.URI;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/// Guarantee: an operator's procedures log the lines of etcd that scripts wait for. Method: real
/// members. Source: the log of etcd 3.7.1 for the same steps and flags.
@Timeout(120)
class OperatorLogTest {
  private final Queue<String> messages = new ConcurrentLinkedQueue<>();
  private final Queue<String> linesWithFields = new ConcurrentLinkedQueue<>();
  private final List<Logger> loggers =
      Stream.of("dev.etcdj", "raft").map(name -> (Logger) LoggerFactory.getLogger(name)).toList();
  private final AppenderBase<ILoggingEvent> appender =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          messages.add(event.getFormattedMessage());
          linesWithFields.add(event.getFormattedMessage() + " " + event.getKeyValuePairs());
        }
      };
  private @TempDir Path folder;

  @BeforeEach
  void captureLog() {
    appender.start();
    for (Logger logger : loggers) {
      logger.setLevel(Level.INFO);
      logger.setAdditive(false);
      logger.addAppender(appender);
    }
  }

  @AfterEach
  void restoreLog() {
    for (Logger logger : loggers) {
      logger.setLevel(null);
      logger.setAdditive(true);
      logger.detachAppender(appender);
    }
  }

  @Test
  void replacingAMemberLogsEtcdsLines() throws Exception {
    String oldUrl = "http://127.0.0.1:" + FreePorts.next();
    String newUrl = "http://127.0.0.1:" + FreePorts.next();
    try (EtcdServer old = start("old", oldUrl, "old=" + oldUrl, ClusterConfig.State.NEW)) {
      old.ready().get(60, TimeUnit.SECONDS);
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(old.clientAddresses().getFirst()).usePlaintext().build();
      try {
        var cluster = ClusterGrpc.newBlockingStub(channel);
        var maintenance = MaintenanceGrpc.newBlockingStub(channel);
        for (int i = 0; i < 12; i++) {
          var _ = DiskCluster.put(channel, "k");
        }
        var _ = maintenance.defragment(DefragmentRequest.getDefaultInstance());
        var learner = MemberAddRequest.newBuilder().addPeerURLs(newUrl).setIsLearner(true).build();
        long id = cluster.memberAdd(learner).getMember().getID();
        String both = "old=%s,new=%s".formatted(oldUrl, newUrl);
        try (EtcdServer added = start("new", newUrl, both, ClusterConfig.State.EXISTING)) {
          TestMember.await(() -> messages.contains("applied snapshot"));
          TestMember.await(() -> messages.contains("promote member") || promote(cluster, id));
          var _ =
              cluster.memberUpdate(
                  MemberUpdateRequest.newBuilder().setID(id).addPeerURLs(newUrl).build());
          // A member that has not applied a committed change refuses to take over.
          TestMember.await(() -> Collections.frequency(messages, "updated member") == 2);
          var _ = DiskCluster.put(channel, "k");
          var _ =
              maintenance.moveLeader(
                  MoveLeaderRequest.newBuilder().setTargetID(added.memberId()).build());
          var _ =
              ClusterGrpc.newFutureStub(channel)
                  .memberRemove(MemberRemoveRequest.newBuilder().setID(old.memberId()).build());
          TestMember.await(() -> messages.contains("removed remote peer"));
        }
        assertLogged(
            "triggering snapshot",
            "starting defragment",
            "finished defragment",
            "added member",
            "added remote peer",
            "applied a configuration change through raft",
            "%x switched to configuration voters=(%x) learners=(%x)"
                .formatted(old.memberId(), old.memberId(), id),
            "peer became active",
            "sending database snapshot",
            "sent database snapshot",
            "receiving database snapshot",
            "received and saved database snapshot",
            "applied snapshot",
            "promote member",
            "updated member",
            "leadership transfer starting",
            "leadership transfer finished",
            "removed member");
      } finally {
        channel.shutdownNow();
      }
    }
  }

  @Test
  void compactionAndAuthChangesLogEtcdsLines() throws Exception {
    try (EtcdServer server = EtcdServer.builder().dataDir(folder).start()) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress(server.clientAddresses().getFirst())
              .usePlaintext()
              .build();
      try {
        var _ = DiskCluster.put(channel, "k");
        var _ =
            KVGrpc.newBlockingStub(channel)
                .compact(CompactionRequest.newBuilder().setRevision(2).setPhysical(true).build());
        changeAuth(AuthGrpc.newBlockingStub(channel));
      } finally {
        channel.shutdownNow();
      }
    }
    List<String> expected =
        """
        compact tree index [revision="2"]
        added a user [user-name="root"]
        created a role [role-name="r"]
        granted a role to a user [user-name="root", user-roles="[r]", added-role-name="r"]
        ignored grant role request to a user [user-name="root", user-roles="[r]", \
        duplicate-role-name="r"]
        granted/updated a permission to a user [user-name="r", permission-name="READ", key="a", \
        range-end="b"]
        revoked a permission on range [role-name="r", key="a", range-end="b"]
        revoked a role from a user [user-name="root", old-user-roles="[r]", new-user-roles="[]", \
        revoked-role-name="r"]
        deleted a role [role-name="r"]
        deleted a user [user-name="root", user-roles="[]"]
        changed a password of a user [user-name="root", user-roles="[root]"]
        enabled authentication null
        authentication is already enabled; ignored auth enable request null
        disabled authentication null
        """
            .lines()
            .toList();
    assertEquals(expected, linesWithFields.stream().filter(expected::contains).distinct().toList());
  }

  private static void changeAuth(AuthGrpc.AuthBlockingStub auth) {
    var add =
        AuthUserAddRequest.newBuilder()
            .setName("root")
            .setOptions(UserAddOptions.newBuilder().setNoPassword(true));
    var grant = AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("r");
    ByteString from = ByteString.copyFromUtf8("a");
    ByteString to = ByteString.copyFromUtf8("b");
    var _ = auth.userAdd(add.build());
    var _ = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("r").build());
    var _ = auth.userGrantRole(grant.build());
    var _ = auth.userGrantRole(grant.build());
    var _ =
        auth.roleGrantPermission(
            AuthRoleGrantPermissionRequest.newBuilder()
                .setName("r")
                .setPerm(Permission.newBuilder().setKey(from).setRangeEnd(to))
                .build());
    var _ =
        auth.roleRevokePermission(
            AuthRoleRevokePermissionRequest.newBuilder()
                .setRole("r")
                .setKey(from)
                .setRangeEnd(to)
                .build());
    var _ =
        auth.userRevokeRole(
            AuthUserRevokeRoleRequest.newBuilder().setName("root").setRole("r").build());
    var _ = auth.roleDelete(AuthRoleDeleteRequest.newBuilder().setRole("r").build());
    var _ = auth.userDelete(AuthUserDeleteRequest.newBuilder().setName("root").build());

    var _ = auth.userAdd(add.clearOptions().build());
    var _ = auth.userGrantRole(grant.setRole("root").build());
    var _ =
        auth.userChangePassword(
            AuthUserChangePasswordRequest.newBuilder().setName("root").setPassword("p").build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    var login = AuthenticateRequest.newBuilder().setName("root").setPassword("p").build();
    Metadata token = new Metadata();
    token.put(
        Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
        auth.authenticate(login).getToken());
    var root = auth.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(token));
    var _ = root.authEnable(AuthEnableRequest.getDefaultInstance());
    var _ = root.authDisable(AuthDisableRequest.getDefaultInstance());
  }

  /// The leader refuses until it has heard that the learner has caught up.
  private static boolean promote(ClusterGrpc.ClusterBlockingStub cluster, long id) {
    try {
      var _ = cluster.memberPromote(MemberPromoteRequest.newBuilder().setID(id).build());
      return true;
    } catch (StatusRuntimeException e) {
      if (!String.valueOf(e.getMessage()).contains("in sync with leader")) {
        throw e;
      }
      return false;
    }
  }

  private void assertLogged(String... lines) {
    assertEquals(List.of(), Stream.of(lines).filter(line -> !messages.contains(line)).toList());
  }

  private EtcdServer start(String name, String peerUrl, String members, ClusterConfig.State state)
      throws Exception {
    List<URI> any = List.of(URI.create("http://127.0.0.1:0"));
    List<URI> own = List.of(URI.create(peerUrl));
    return EtcdServer.start(
        ServerConfig.builder()
            .identity(it -> it.name(name).advertiseClientUrls(any).advertisePeerUrls(own))
            .cluster(it -> it.state(state).initialMembers(members).strictChanges(false))
            .storage(
                it -> it.dataDir(folder.resolve(name)).snapshotCount(5).snapshotCatchupEntries(2))
            .clients(it -> it.urls(any))
            .peers(it -> it.urls(own))
            .build());
  }
}
