package dev.etcdj.server.config;

import java.util.Optional;
import java.util.stream.Stream;

/// What `--feature-gates` can switch, under etcd's names.
public enum Feature {
  /// Stands for all of its stage that are not named.
  ALL_ALPHA("AllAlpha", Stage.ALPHA, false, "", ""),
  /// Stands for all of its stage that are not named.
  ALL_BETA("AllBeta", Stage.BETA, false, "", ""),
  COMPACT_HASH_CHECK("CompactHashCheck", Stage.ALPHA, false, "compact-hash-check-enabled", ""),
  FAST_LEASE_KEEP_ALIVE("FastLeaseKeepAlive", Stage.BETA, true, "", ""),
  INITIAL_CORRUPT_CHECK("InitialCorruptCheck", Stage.ALPHA, false, "initial-corrupt-check", ""),
  /// Off in etcd, where each change of leader therefore renews all leases (LEASE-80).
  LEASE_CHECKPOINT("LeaseCheckpoint", Stage.ALPHA, true, "enable-lease-checkpoint", ""),
  /// Checkpoints are stored without it, too (LEASE-83).
  LEASE_CHECKPOINT_PERSIST(
      "LeaseCheckpointPersist", Stage.ALPHA, false, "enable-lease-checkpoint-persist", ""),
  PRIORITY_REQUEST("PriorityRequest", Stage.ALPHA, false, "", ""),
  SET_MEMBER_LOCAL_ADDR("SetMemberLocalAddr", Stage.ALPHA, false, "", ""),
  STOP_GRPC_SERVICE_ON_DEFRAG(
      "StopGRPCServiceOnDefrag", Stage.ALPHA, false, "stop-grpc-service-on-defrag", ""),
  TXN_MODE_WRITE_WITH_SHARED_BUFFER(
      "TxnModeWriteWithSharedBuffer",
      Stage.BETA,
      true,
      "txn-mode-write-with-shared-buffer",
      "transactions have only one read mode"),
  /// Not a gate of etcd. When it is off, `--force-new-cluster` keeps the revision, as in etcd.
  FORCE_NEW_CLUSTER_BUMP("ForceNewClusterBumpRevision", Stage.BETA, true, "", ""),
  /// Not a gate of etcd. When it is off, every gRPC call goes through grpc-java's server (ADR 14).
  GRPC_FAST_PATH("GRPCFastPath", Stage.BETA, true, "", ""),
  /// Not a gate of etcd. When it is off, each progress request gets one response at most.
  PROGRESS_AFTER_READS("WatchProgressAfterReads", Stage.BETA, true, "", "");

  /// How ripe etcd thinks it is.
  public enum Stage {
    ALPHA,
    BETA
  }

  private final String label;
  private final Stage stage;
  private final boolean byDefault;
  private final String oldFlag;
  private final String reason;

  /// @param oldFlag what switched it before there were gates, without `experimental-`
  /// @param reason why switching it changes nothing here
  Feature(String label, Stage stage, boolean byDefault, String oldFlag, String reason) {
    this.label = label;
    this.stage = stage;
    this.byDefault = byDefault;
    this.oldFlag = oldFlag;
    this.reason = reason;
  }

  /// Its name for operators.
  public String label() {
    return label;
  }

  public Stage stage() {
    return stage;
  }

  public boolean byDefault() {
    return byDefault;
  }

  /// Why switching it changes nothing here; empty when it does.
  public String reason() {
    return reason;
  }

  /// The feature of this name.
  public static Optional<Feature> named(String label) {
    return Stream.of(values()).filter(feature -> feature.label.equals(label)).findFirst();
  }

  /// The feature that a flag `--experimental-<name>` switched before there were gates.
  public static Optional<Feature> ofOldFlag(String name) {
    return Stream.of(values())
        .filter(feature -> !feature.oldFlag.isEmpty() && feature.oldFlag.equals(name))
        .findFirst();
  }
}
