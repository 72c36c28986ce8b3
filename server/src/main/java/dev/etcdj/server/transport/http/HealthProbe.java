package dev.etcdj.server.transport.http;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// What the health endpoints ask of the member. Any thread; nothing here blocks.
public interface HealthProbe {
  /// Kinds of the active alarms of all members, by their names in the API (MAINT-94).
  List<String> alarms();

  /// What this member's disks or store lack, with path and bytes; null while there is room.
  @Nullable String shortage();

  /// The thread name of an event loop that makes no progress; null when none is known.
  default @Nullable String stalledLoop() {
    return null;
  }

  /// Whether the member accepts no clients although it may have a leader.
  default boolean withholdsClientPorts() {
    return false;
  }

  /// Whether a leader is known.
  boolean hasLeader();

  /// Whether this member is a learner, and no replica.
  boolean isLearner();

  /// Reads at most one key; fails with what the read fails with.
  CompletableFuture<Void> read(boolean linearizable);
}
