package dev.etcdj.server.durable;

import dev.etcdj.server.membership.MemberIds;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// What `--auto-join` keeps in a data directory (ADR 30):
///
/// ```
/// <root>/joining                auto-join is creating `member`, and no client was served from it
/// <root>/recover-quorum         the operator's request, which the running member deletes
/// <root>/removed-<cluster ID>/  `member`, as it was when that cluster removed this member
/// ```
public final class AutoJoinFiles {
  private final DataDir dir;
  private final FileStore files = new RealFileStore();
  private final Path member;
  private final Path joining;
  private final Path recovery;

  public AutoJoinFiles(Path dataDir) {
    this.dir = new DataDir(dataDir);
    this.member = dataDir.resolve("member");
    this.joining = dataDir.resolve("joining");
    this.recovery = dataDir.resolve("recover-quorum");
  }

  /// Whether the member may have data. A store without a WAL counts, unless auto-join was
  /// interrupted while it created them.
  public boolean hasData() {
    return Wal.exists(files, dir.wal())
        || RefetchMark.exists(dir.root())
        || (!isJoining() && Files.exists(dir.db()));
  }

  public boolean isJoining() {
    return Files.exists(joining);
  }

  /// Clears away what an interrupted attempt has left. Only without [#hasData].
  ///
  /// @throws StartException if the directory cannot be used, or holds the operator's own restore
  public void clear() throws IOException, StartException {
    dir.requireFolder();
    if (isJoining()) {
      if (files.exists(member)) {
        var _ = setAside(0);
      }
      RestoreScratch.take(files, dir).close();
      endJoining();
    }
    dir.requireRestoreFinished();
  }

  /// A learner that cannot store anything would keep other members from joining, so this comes
  /// before the member asks to join. Only after [#clear].
  public void requireWritable() throws IOException {
    beginJoining();
    endJoining();
  }

  /// Must be durable before anything of the new member is.
  public void beginJoining() throws IOException {
    files.createDirectories(dir.root());
    Files.write(joining, new byte[0]);
    files.syncDirectory(dir.root());
  }

  /// Must be durable before the first client is served.
  public void endJoining() throws IOException {
    if (Files.deleteIfExists(joining)) {
      files.syncDirectory(dir.root());
    }
  }

  /// Makes the directory of a stopped member empty with one rename.
  ///
  /// @return where the data is now
  public Path setAside(long clusterId) throws IOException {
    Path aside = dir.root().resolve("removed-" + MemberIds.hex(clusterId));
    while (files.exists(aside)) {
      aside = Path.of(aside + "+");
    }
    files.rename(member, aside);
    files.syncDirectory(dir.root());
    return aside;
  }

  /// Asks the member that runs on this directory to continue as the only one of its cluster.
  ///
  /// @throws StartException if the directory has no data, or cannot be written
  public void requestRecovery() throws StartException {
    if (!Wal.exists(files, dir.wal())) {
      throw new StartException(
          "%s holds no WAL: run this on a member that has kept its data".formatted(dir.root()));
    }
    try {
      Files.write(recovery, new byte[0]);
    } catch (IOException e) {
      throw new StartException("cannot write " + recovery + ": " + e, e);
    }
  }

  /// Whether there was a request. It is gone for good afterwards.
  public boolean takeRecoveryRequest() throws IOException {
    if (!Files.exists(recovery)) {
      return false;
    }
    Files.delete(recovery);
    files.syncDirectory(dir.root());
    return true;
  }
}
