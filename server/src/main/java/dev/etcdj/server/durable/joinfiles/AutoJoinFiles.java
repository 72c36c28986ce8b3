package dev.etcdj.server.durable.joinfiles;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.server.durable.DataDir;
import dev.etcdj.server.durable.Fence;
import dev.etcdj.server.durable.Folders;
import dev.etcdj.server.durable.MarkerFile;
import dev.etcdj.server.durable.QuorumRecovery;
import dev.etcdj.server.durable.RecoveryRevision;
import dev.etcdj.server.durable.RestoreScratch;
import dev.etcdj.server.durable.StartException;
import dev.etcdj.wal.Wal;
import dev.etcdj.wal.io.FileStore;
import dev.etcdj.wal.io.StoredFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// What `--auto-join` keeps in a data directory (ADR 30). It renames `member`, and never
/// deletes it.
///
/// ```
/// joining                           auto-join is creating `member`, which has served no client
/// <request>[.force]                 an [OperatorRequest], which the running member deletes
/// <request>.answer                  `done` or `refused`, a line feed, and a text for the operator
/// removed                           a cluster has removed this member, which has not served since
/// fence                             a take-over has replaced this member's cluster, see [Fence]
/// removed-<cluster ID>-<revision>/  `member`, as it was when that cluster removed this member
/// set-aside-<number>/               `member`, for another reason; only the operator deletes it
/// ```
public final class AutoJoinFiles {
  private static final Logger LOG = LoggerFactory.getLogger(AutoJoinFiles.class);
  private static final Pattern REMOVED = Pattern.compile("removed-(\\p{XDigit}+)-(\\d{1,18})");
  private static final int MAX_ANSWER_BYTES = 16 << 10;

  /// A request that the member has taken.
  public record Taken(OperatorRequest request, boolean force) {
    static List<Taken> formsOf(OperatorRequest request) {
      return List.of(new Taken(request, true), new Taken(request, false));
    }
  }

  /// What the member has made of a request.
  public record Outcome(boolean done, String text) {}

  private final FileStore files;
  private final DataDir dir;
  private final Path member;
  private final Path joining;
  private final Path removal;

  public AutoJoinFiles(FileStore files, Path dataDir) {
    this.files = files;
    this.dir = new DataDir(dataDir);
    this.member = dataDir.resolve("member");
    this.joining = dataDir.resolve("joining");
    this.removal = dir.removed();
  }

  /// Whether the member may have data. A store without a WAL counts, unless auto-join was
  /// interrupted while it created them.
  public boolean hasData() {
    return Wal.exists(files, dir.wal()) || refetches() || (!isJoining() && files.exists(dir.db()));
  }

  /// Whether an entry of a data directory can remain after [#setAside], and is no member's data.
  public static boolean isLeftover(String name) {
    return name.matches(
            "set-aside-\\d+|joining|removed|(tmp-)?fence|(set-aside|recover-quorum)\\.answer")
        || REMOVED.matcher(name).matches();
  }

  private boolean refetches() {
    return MarkerFile.REFETCH.exists(files, dir);
  }

  public boolean isJoining() {
    return files.exists(joining);
  }

  /// Why this empty member knows of a cluster that may run elsewhere; null if it knows of none.
  public @Nullable Exclusion exclusion() throws StartException {
    Fence.Mark replaced = Fence.kept(files, dir);
    if (replaced != null) {
      return new Exclusion(replaced.revision());
    }
    return files.exists(removal) ? Exclusion.REMOVED : null;
  }

  /// The member serves again.
  public void forgetRemoval() throws IOException {
    var _ = files.deleteDurably(removal);
  }

  /// Whether a restore is running here, or was cut off.
  public boolean isRestoring() {
    return files.exists(dir.restoring());
  }

  /// See [QuorumRecovery#request].
  public void recoverAtNextStart(long revision) {
    QuorumRecovery.request(files, dir, revision);
  }

  /// Clears away what an interrupted attempt to join has left. Only without [#hasData].
  public void abandonJoining() throws IOException {
    if (!isJoining()) {
      return;
    }
    if (files.exists(member)) {
      var _ = setAside();
    }
    try {
      removeCutOffRestore();
    } catch (IOException e) {
      LOG.atWarn().addKeyValue("error", e.getMessage()).log("auto-join: left a restore in place");
    }
    endJoining();
  }

  /// @throws IOException also if the restore is still running
  public void removeCutOffRestore() throws IOException {
    if (isRestoring()) {
      RestoreScratch.take(files, dir).close();
    }
  }

  /// A learner that cannot store anything would keep other members from joining, so this comes
  /// before the member asks to join.
  public void requireWritable() throws IOException {
    if (!isJoining()) {
      beginJoining();
      endJoining();
    }
  }

  /// Must be durable before anything of the new member is.
  public void beginJoining() throws IOException {
    files.createDirectories(dir.root());
    create(joining);
    files.syncDirectory(dir.root());
  }

  /// Must be durable before the first client is served.
  public void endJoining() throws IOException {
    var _ = files.deleteDurably(joining);
  }

  /// Makes the directory of a stopped member empty with one rename. What the member knows of its
  /// replacement or removal stays in the directory.
  ///
  /// @return where the data is afterwards
  public Path setAside() throws IOException {
    if (Fence.Mark.REMOVED.equals(Fence.keep(files, dir))) {
      recordRemoval();
    }
    return moveMember(nextSetAside());
  }

  private void recordRemoval() throws IOException {
    create(removal);
    files.syncDirectory(dir.root());
  }

  private Path nextSetAside() {
    int number = 1;
    while (files.exists(dir.root().resolve("set-aside-" + number))) {
      number++;
    }
    return dir.root().resolve("set-aside-" + number);
  }

  /// Records for a directory without data that the member belongs to a cluster that is recovered.
  public void setAsideNothing() throws IOException {
    files.createDirectories(dir.root().resolve("set-aside-0"));
    files.syncDirectory(dir.root());
  }

  /// As [#setAside], for a member that its cluster has removed.
  ///
  /// @param revision 0 if the member's log has never held an entry
  public void setAsideRemoved(long clusterId, long revision) throws IOException {
    if (revision > 0) {
      recordRemoval();
    }
    Path aside = dir.root().resolve("removed-%s-%d".formatted(MemberIds.hex(clusterId), revision));
    var _ = moveMember(files.exists(aside) ? nextSetAside() : aside);
  }

  private Path moveMember(Path aside) throws IOException {
    if (files.exists(member)) {
      files.rename(member, aside);
      files.syncDirectory(dir.root());
    }
    // It would bring the member's former ID back.
    var _ = files.deleteDurably(MarkerFile.REFETCH.path(dir));
    LOG.atWarn().addKeyValue("path", aside).log("auto-join: set the member's data aside");
    return aside;
  }

  /// Deletes the old copies whose writes this member holds again, as a voter of the same cluster. A
  /// copy from before a recovery stays, because it may hold the writes that were lost.
  public void deleteReplaced(long clusterId, long revision) throws IOException {
    for (String name : files.list(dir.root())) {
      Matcher removed = REMOVED.matcher(name);
      if (!removed.matches() || !removed.group(1).equals(MemberIds.hex(clusterId))) {
        continue;
      }
      Path copy = dir.root().resolve(name);
      long then = Long.parseLong(removed.group(2));
      if (then == 0 || (then <= revision && !RecoveryRevision.isLater(revision, then))) {
        Folders.delete(files, copy);
        LOG.atInfo().addKeyValue("path", copy).log("auto-join: deleted a replaced copy");
      } else {
        LOG.atWarn()
            .addKeyValue("path", copy)
            .log("auto-join: kept an old copy, which may hold writes that a recovery has lost");
      }
    }
  }

  /// Asks the member that runs on this directory.
  ///
  /// @throws StartException if the directory has no data, or cannot be written
  public void request(OperatorRequest request, boolean force) throws StartException {
    if (!Wal.exists(files, dir.wal())) {
      throw new StartException(
          "%s holds no WAL: run this on a member that has kept its data".formatted(dir.root()));
    }
    try {
      files.delete(path(request, ".answer"));
      create(path(new Taken(request, force)));
    } catch (IOException e) {
      throw new StartException("cannot write " + dir.root() + ": " + e, e);
    }
  }

  /// Whether the member has not taken the request yet.
  public boolean isPending(OperatorRequest request) {
    return Taken.formsOf(request).stream().anyMatch(form -> files.exists(path(form)));
  }

  /// Removes the request for good.
  public void withdraw(OperatorRequest request) throws IOException {
    for (Taken form : Taken.formsOf(request)) {
      var _ = files.deleteDurably(path(form));
    }
  }

  /// Returns a request, if there is one, and removes it for good.
  public @Nullable Taken takeRequest() throws IOException {
    for (OperatorRequest request : OperatorRequest.values()) {
      for (Taken form : Taken.formsOf(request)) {
        if (files.deleteDurably(path(form))) {
          return form;
        }
      }
    }
    return null;
  }

  public void answer(OperatorRequest request, Outcome outcome) throws IOException {
    Path temporary = path(request, ".answer.tmp");
    files.delete(temporary);
    try (StoredFile file = files.open(temporary, FileStore.Access.CREATE)) {
      var _ =
          file.write(UTF_8.encode((outcome.done() ? "done\n" : "refused\n") + outcome.text()), 0);
    }
    files.rename(temporary, path(request, ".answer"));
  }

  /// Returns the member's answer, if there is one yet, and removes it.
  public @Nullable Outcome takeAnswer(OperatorRequest request) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(MAX_ANSWER_BYTES);
    try (StoredFile file = files.open(path(request, ".answer"), FileStore.Access.READ)) {
      var _ = file.read(bytes, 0);
    } catch (NoSuchFileException notYet) {
      return null;
    }
    files.delete(path(request, ".answer"));
    String text = UTF_8.decode(bytes.flip()).toString();
    return new Outcome(text.startsWith("done\n"), text.substring(text.indexOf('\n') + 1));
  }

  private Path path(Taken form) {
    return path(form.request(), form.force() ? ".force" : "");
  }

  private Path path(OperatorRequest request, String suffix) {
    return dir.root().resolve(request.label() + suffix);
  }

  private void create(Path file) throws IOException {
    if (!files.exists(file)) {
      files.open(file, FileStore.Access.CREATE).close();
    }
  }
}
