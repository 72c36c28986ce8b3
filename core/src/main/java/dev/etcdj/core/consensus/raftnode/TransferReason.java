package dev.etcdj.core.consensus.raftnode;

import java.util.Locale;

/// Why a leader transfers leadership.
///
/// @param text for the log
public record TransferReason(Kind kind, String text) {
  /// A client or another member asked for the transfer.
  public static final TransferReason REQUESTED =
      new TransferReason(Kind.REQUEST, "move-leader or a membership change asked for it");

  /// The label under which transfers are counted.
  public enum Kind {
    REQUEST,
    SHUTDOWN,
    DISK,
    PRIORITY,
    CORRUPTION;

    /// The value of the metric's label.
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
