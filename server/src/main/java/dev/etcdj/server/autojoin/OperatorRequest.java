package dev.etcdj.server.autojoin;

/// What `etcdutl-j` asks of a running member, through a file in its data directory. The member
/// obeys only if its own advice is that step, unless the request is forced.
public enum OperatorRequest {
  /// Continue as the only voter.
  RECOVER_QUORUM("recover-quorum", Advice.Step.RECOVER_QUORUM),
  /// Rename the data, and start again as an empty member.
  SET_ASIDE("set-aside", Advice.Step.SET_ASIDE);

  private final String label;
  private final Advice.Step step;

  OperatorRequest(String label, Advice.Step step) {
    this.label = label;
    this.step = step;
  }

  /// The name of the command and of its file.
  String label() {
    return label;
  }

  Advice.Step step() {
    return step;
  }

  String command(String dataDir) {
    boolean plain = dataDir.matches("[\\w./+:@-]*");
    return "etcdutl-j %s --data-dir=%s"
        .formatted(label, plain ? dataDir : "'" + dataDir.replace("'", "'\\''") + "'");
  }
}
