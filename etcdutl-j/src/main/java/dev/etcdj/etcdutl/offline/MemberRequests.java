package dev.etcdj.etcdutl.offline;

import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.server.autojoin.AutoJoinFiles;
import dev.etcdj.server.autojoin.OperatorRequest;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.locks.LockSupport;

/// The operator's requests to a member with `--auto-join`. Each returns the outcome in words.
public final class MemberRequests {
  private static final long PAUSE_NANOS = 100_000_000L;
  private static final int PAUSES_PER_SECOND = 10;
  private static final int TAKE_SECONDS = 20;

  /// The member may first wait for its object store.
  private static final int ANSWER_SECONDS = 300;

  private final DataDir dir;
  private final AutoJoinFiles files;

  /// @throws OfflineException if `dataDir` is not a directory
  public MemberRequests(Path dataDir) throws OfflineException {
    if (!Files.isDirectory(dataDir)) {
      throw new OfflineException("data-dir \"%s\" is not a directory".formatted(dataDir));
    }
    this.dir = new DataDir(dataDir);
    this.files = new AutoJoinFiles(new RealFileStore(), dataDir);
  }

  /// @throws OfflineException if the member refuses, or does not answer
  public String recoverQuorum(boolean force) throws IOException, OfflineException, StartException {
    return ask(OperatorRequest.RECOVER_QUORUM, force);
  }

  /// Renames the data of a stopped member, or asks a running one to do so.
  ///
  /// @throws OfflineException if the member refuses, or does not answer
  public String setAside(boolean force) throws IOException, OfflineException, StartException {
    files.removeCutOffRestore();
    if (!Files.isDirectory(dir.snap()) && !files.hasData()) {
      return dir.root() + " holds no data.";
    }
    LmdbBackend.Hold stopped;
    try {
      stopped = Files.isDirectory(dir.snap()) ? LmdbBackend.hold(dir.snap()) : () -> {};
    } catch (StorageException inUse) {
      return ask(OperatorRequest.SET_ASIDE, force);
    }
    try (stopped) {
      return "The data is in %s.".formatted(files.setAside());
    }
  }

  private String ask(OperatorRequest request, boolean force)
      throws IOException, OfflineException, StartException {
    files.request(request, force);
    for (int pauses = 0; pauses < ANSWER_SECONDS * PAUSES_PER_SECOND; pauses++) {
      AutoJoinFiles.Outcome outcome = files.takeAnswer(request);
      if (outcome != null && outcome.done()) {
        return outcome.text();
      }
      if (outcome != null) {
        throw new OfflineException("the member refuses: " + outcome.text());
      }
      if (pauses >= TAKE_SECONDS * PAUSES_PER_SECOND && files.isPending(request)) {
        files.withdraw(request);
        throw new OfflineException(
            "no member has taken the request, so nothing was changed: start the member on %s with --auto-join, and try again"
                .formatted(dir.root()));
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    }
    throw new OfflineException("the member has not answered: its log tells the outcome");
  }
}
