package dev.etcdj.core.consensus.raftnode;

import java.util.Locale;

/// The reason for a leader transfer.
///
/// @param text the description to log
public record TransferReason(Kind kind, String text) {
  /// The reason for a transfer that a client or another member has requested.
  public static final TransferReason REQUESTED =
      new TransferReason(Kind.REQUEST, "move-leader or a membership change asked for it");

  /// The category under which the metrics count a transfer.
  public enum Kind {
    REQUEST,
    SHUTDOWN,
    DISK,
    PRIORITY,
    CORRUPTION;

    /// Returns the value of the metric's label.
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
