package dev.etcdj.etcdctl.command;

/// Shows on a terminal how far a long command is; writes nothing anywhere else.
final class ProgressBar implements AutoCloseable {
  private static final int WIDTH = 60;

  private final boolean visible;
  private int shown = -1;

  ProgressBar() {
    java.io.Console terminal = System.console();
    this.visible = terminal != null && terminal.isTerminal();
  }

  void at(long done, long total) {
    int filled = total == 0 ? WIDTH : (int) Math.min(WIDTH, done * WIDTH / total);
    if (visible && filled != shown) {
      shown = filled;
      System.err.print(
          "\r[" + "-".repeat(filled) + "_".repeat(WIDTH - filled) + "] " + done + " / " + total);
    }
  }

  @Override
  public void close() {
    if (shown >= 0) {
      System.err.println();
    }
  }
}
