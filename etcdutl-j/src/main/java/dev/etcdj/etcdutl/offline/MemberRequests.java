package dev.etcdj.etcdutl.offline;

import dev.etcdj.mvcc.backend.LmdbBackend;
import dev.etcdj.proto.check.StorageException;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.Fence;
import dev.etcdj.server.durable.MarkerFile;
import dev.etcdj.server.durable.QuorumRecovery;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.server.durable.joinfiles.AutoJoinFiles;
import dev.etcdj.server.durable.joinfiles.OperatorRequest;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// The operator's requests to a stopped member, or to one that runs with `--auto-join`. Each
/// returns the outcome in words.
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

  /// Asks a running member. With `force` it marks a stopped one, which cannot ask its peers.
  ///
  /// @throws OfflineException if the member refuses, or does not answer
  public String recoverQuorum(boolean force) throws IOException, OfflineException, StartException {
    try (LmdbBackend.Hold stopped = force && Files.exists(dir.db()) ? holdIfStopped() : null) {
      if (stopped == null) {
        return ask(OperatorRequest.RECOVER_QUORUM, force);
      }
      if (MarkerFile.REFETCH.exists(dir)) {
        throw new OfflineException(
            "this member is marked to refetch its data: recover another one");
      }
      // A replaced member would not start, and would keep the request until its fence is lifted.
      var _ = Fence.open(new RealFileStore(), dir, false);
      QuorumRecovery.request(new RealFileStore(), dir, 0);
      return "At its next start the member continues as the only voter, and raises the revision. Set the data of all other members aside first.";
    }
  }

  /// Keeps a member from starting; null if one runs.
  private LmdbBackend.@Nullable Hold holdIfStopped() {
    try {
      return Files.isDirectory(dir.snap()) ? LmdbBackend.hold(dir.snap()) : () -> {};
    } catch (StorageException inUse) {
      return null;
    }
  }

  /// Renames the data of a stopped member, or asks a running one to do so.
  ///
  /// @throws OfflineException if the member refuses, or does not answer
  public String setAside(boolean force) throws IOException, OfflineException, StartException {
    files.removeCutOffRestore();
    if (!Files.isDirectory(dir.snap()) && !files.hasData()) {
      files.setAsideNothing();
      return dir.root()
          + " holds no data.\nThe member now joins a cluster, or is restored. It forms no new one with others.";
    }
    try (LmdbBackend.Hold stopped = holdIfStopped()) {
      return stopped == null
          ? ask(OperatorRequest.SET_ASIDE, force)
          : ("The data is in %s.\nRenaming it back would take the revision back. To return to it, also run `etcdutl-j recover-quorum --force`: see \"Set data aside\" in \"What to do when\".")
              .formatted(files.setAside());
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
            "no member has taken the request, so nothing was changed: start the member on %s with --auto-join, and try again; without --auto-join, stop the member and add --force"
                .formatted(dir.root()));
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    }
    throw new OfflineException("the member has not answered: its log tells the outcome");
  }
}
