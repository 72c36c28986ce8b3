package dev.etcdj.conformance;

import dev.etcdj.conformance.Pair.Verdict;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Servers with equal stores. After each difference they are replaced, because it may have left
/// them unequal.
final class EqualPair implements AutoCloseable {
  private final Path etcd;
  private final Listener listener;
  private final int patienceSeconds;
  private final String[] flags;
  private @Nullable Pair pair;

  /// @param patienceSeconds after which one answer counts as not coming
  EqualPair(Path etcd, Listener listener, int patienceSeconds, String... flags) {
    this.flags = flags;
    this.etcd = etcd;
    this.listener = listener;
    this.patienceSeconds = patienceSeconds;
  }

  /// Plays a program, again if it differs and the machine stood still meanwhile.
  Verdict play(Program program) throws Exception {
    while (true) {
      Pair current = pair;
      if (current == null) {
        current = Pair.start(etcd, listener, flags);
        pair = current;
      }
      Verdict verdict = current.play(program, patienceSeconds);
      if (!verdict.differs()) {
        return verdict;
      }
      close();
      if (!verdict.paused()) {
        return verdict;
      }
    }
  }

  @Override
  public void close() throws Exception {
    Pair old = pair;
    pair = null;
    if (old != null) {
      old.close();
    }
  }
}
