package dev.etcdj.server.durable.joinfiles;

import dev.etcdj.proto.text.ShellWords;

/// What `etcdutl-j` asks of a running member, through a file in its data directory. The member
/// obeys only if its own advice is that step, unless the request is forced.
public enum OperatorRequest {
  /// Continue as the only voter.
  RECOVER_QUORUM("recover-quorum"),
  /// Rename the data, and start again as an empty member.
  SET_ASIDE("set-aside");

  private final String label;

  OperatorRequest(String label) {
    this.label = label;
  }

  /// The name of the command and of its file.
  public String label() {
    return label;
  }

  public String command(String dataDir) {
    return "etcdutl-j %s --data-dir=%s".formatted(label, ShellWords.quote(dataDir));
  }
}
