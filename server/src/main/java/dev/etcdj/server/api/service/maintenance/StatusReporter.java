package dev.etcdj.server.api.service.maintenance;

import dev.etcdj.core.consensus.raftnode.RaftHandle;
import dev.etcdj.core.consensus.raftnode.RaftView;
import dev.etcdj.core.consensus.read.LinearizableReads;
import dev.etcdj.core.node.NodeServices;
import dev.etcdj.core.statemachine.apply.Applier;
import dev.etcdj.core.statemachine.space.StoreSpace;
import dev.etcdj.core.statemachine.state.ReplicatedState;
import dev.etcdj.core.statemachine.wire.ResponseHeaders;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.proto.etcdserverpb.AlarmMember;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.proto.etcdserverpb.DowngradeInfo;
import dev.etcdj.proto.etcdserverpb.StatusResponse;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.server.cluster.health.MemberHealth;
import dev.etcdj.server.config.Version;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// What the member says about itself, for the Status call and for HTTP. Any thread; nothing
/// blocks.
public final class StatusReporter {
  private static final String CANNOT_SERVE = "etcdserver: member cannot serve: ";

  private final ReplicatedState state;
  private final ResponseHeaders headers;
  private final RaftHandle raft;
  private final Applier applier;
  private final StoreSpace space;
  private final LinearizableReads readIndex;
  private final MemberHealth health;
  private final long quotaConfiguredBytes;

  public StatusReporter(NodeServices.Parts node, ResponseHeaders headers, MemberHealth health) {
    this.state = node.machine().state();
    this.headers = headers;
    this.raft = node.raft();
    this.applier = node.machine().applier();
    this.space = node.machine().space();
    this.readIndex = node.machine().reads();
    this.health = health;
    this.quotaConfiguredBytes = node.config().requests().quotaBackendBytes();
  }

  /// CLUS-130..133.
  public StatusResponse status() {
    RaftView view = raft.view();
    Backend backend = state.backend();
    StatusResponse.Builder status =
        StatusResponse.newBuilder()
            .setHeader(headers.message(state.kv().revision()))
            .setVersion(Version.ETCD)
            .setDbSize(backend.sizeBytes())
            .setDbSizeInUse(backend.sizeInUseBytes())
            .setLeader(view.leader())
            .setRaftIndex(view.committed())
            .setRaftTerm(applier.headerTerm())
            .setRaftAppliedIndex(applier.appliedIndex())
            .setIsLearner(state.membership().isLearner())
            .setStorageVersion(storageVersion())
            .setDbSizeQuota(quotaBytes())
            .setDowngradeInfo(downgrade());
    if (!view.hasLeader()) {
      status.addErrors(RpcError.NO_LEADER.text());
    }
    for (AlarmMember alarm : alarms()) {
      status.addErrors(text(alarm));
    }
    String reason = health.reason();
    if (reason != null) {
      status.addErrors(CANNOT_SERVE + reason);
    }
    return status.build();
  }

  private DowngradeInfo downgrade() {
    String target = state.downgrade().target();
    return target == null
        ? DowngradeInfo.getDefaultInstance()
        : DowngradeInfo.newBuilder().setEnabled(true).setTargetVersion(target).build();
  }

  private long quotaBytes() {
    long configured = quotaConfiguredBytes;
    return configured == 0 ? StoreSpace.DEFAULT_QUOTA_BYTES : configured;
  }

  /// `major.minor.0` of the schema: it follows the cluster version (RAFT-164), empty until that is
  /// decided.
  public String storageVersion() {
    String cluster = state.membership().clusterVersion();
    return cluster == null ? "" : cluster;
  }

  /// In the text form of Go's protobuf library (CLUS-132).
  private static String text(AlarmMember alarm) {
    AlarmType type = alarm.getAlarm();
    String kind =
        type == AlarmType.UNRECOGNIZED ? Integer.toString(alarm.getAlarmValue()) : type.name();
    String member = Long.toUnsignedString(alarm.getMemberID());
    return alarm.getMemberID() == 0 ? "alarm:" + kind : "memberID:" + member + " alarm:" + kind;
  }

  /// Active alarms of all members.
  public List<AlarmMember> alarms() {
    return state.alarms().all();
  }

  /// What this member's disks or store lack, or null while there is room.
  public @Nullable String shortage() {
    return space.shortage();
  }

  /// Whether any member has the CORRUPT alarm.
  public boolean corrupt() {
    return state.alarms().corrupt();
  }

  public boolean hasLeader() {
    return raft.view().hasLeader();
  }

  public boolean isPlainLearner() {
    return state.membership().isPlainLearner();
  }

  /// Completes when a linearizable read would be answered, exceptionally with the error it would
  /// get (an [EtcdException]).
  public CompletableFuture<Void> linearizableRead() {
    String reason = health.reason();
    if (reason != null && (health.shedsClients() || health.isBlocked())) {
      return CompletableFuture.failedFuture(
          new EtcdException(RpcError.Code.UNAVAILABLE, CANNOT_SERVE + reason));
    }
    return readIndex.ready();
  }

  /// Reads one key locally; throws what a serializable Range would answer with. While a
  /// snapshot replaces the store there is none to read, and a restart would only repeat the work.
  public void serializableRead() {
    try {
      readKey();
    } catch (EtcdException e) {
      if (!health.isInstalling()) {
        throw e;
      }
    }
  }

  private void readKey() {
    var _ =
        state
            .kv()
            .range(
                dev.etcdj.mvcc.txn.RangeQuery.of(
                    com.google.protobuf.ByteString.copyFromUtf8("health"),
                    com.google.protobuf.ByteString.EMPTY));
  }
}
