package dev.etcdj.raft.check;

/// Another member knows that this one had entries which its log does not hold: it runs on an older
/// copy of its data, or on none. It may have voted and acknowledged what it has forgotten, so it
/// must not go on with these data.
public final class LostEntries extends RaftInvariantViolation {
  private static final long serialVersionUID = 1L;

  public LostEntries(String message) {
    super(message);
  }
}
