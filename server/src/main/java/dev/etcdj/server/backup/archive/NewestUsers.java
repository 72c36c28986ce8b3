package dev.etcdj.server.backup.archive;

import com.google.protobuf.ByteString;
import dev.etcdj.core.statemachine.state.AuthStore;
import dev.etcdj.core.statemachine.state.Command;
import dev.etcdj.core.statemachine.wire.EntryDecoder;
import dev.etcdj.mvcc.backend.Backend;
import dev.etcdj.mvcc.backend.BackendOptions;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.MemoryBackend;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.bbolt.BboltReader;
import dev.etcdj.mvcc.schema.NamedRows;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.server.durable.snapshot.DemandingCommit;
import dev.etcdj.server.durable.snapshot.StoreSnapshot;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Gives a store of an earlier time the backup's newest users, roles and passwords, so that a
/// restore brings back no access that was withdrawn.
///
/// It loads only their rows of the newest snapshot, into memory, and applies only the requests
/// about them. No key has an effect on those.
final class NewestUsers implements RestorePlan.Sink, AutoCloseable {
  private static final List<Bucket> BUCKETS =
      List.of(Bucket.AUTH, Bucket.AUTH_ROLES, Bucket.AUTH_USERS);

  private final Path download;
  private final Backend users = new MemoryBackend(BackendOptions.of(() -> 0, () -> {}));
  private @Nullable BackupReplay replay;

  private NewestUsers(Path download) {
    this.download = download;
  }

  /// Changes `store`, which holds the state `restored`. The caller commits afterwards.
  ///
  /// @param below timelines from this revision on do not count. They are the restored cluster's
  ///     own, whose members must all begin with the same users
  /// @param download a free name for the snapshot
  /// @param commit is called whenever the store has no room
  /// @throws IOException also if the store has users, and later changes to them may be lost, or if
  ///     the newest users would turn its authentication off
  static void keep(
      Backup backup,
      BackupPoint restored,
      long below,
      Path download,
      Backend store,
      Runnable commit)
      throws IOException {
    LogHeader head = backup.newestHeader();
    boolean isComplete = true;
    BackupPoint source = restored;
    for (SnapshotManifest snapshot : backup.readableSnapshots().reversed()) {
      if (snapshot.point().revision() < below) {
        try (LogWalk walk = new LogWalk(backup, snapshot);
            NewestUsers newest = new NewestUsers(download)) {
          BackupPoint end = walk.toEnd();
          isComplete = walk.obstacle() == null;
          if (isAfter(end, restored)) {
            var _ = new RestorePlan(backup, RestoreTarget.at(end)).run(newest);
            requireNoLostLogin(store, newest.users);
            newest.copyTo(store, commit);
            source = end;
          }
        } catch (UnreachableTargetException _) {
          isComplete = false;
        }
        break;
      }
    }
    isComplete &= head == null || head.end().revision() >= below || !isAfter(head.end(), source);
    if (!isComplete && hasUsers(store)) {
      throw new IOException(
          "cannot keep the newest users, because the backup is damaged or has a gap after %s; add --restore-users to accept the users and passwords of the restored state"
              .formatted(source));
    }
  }

  /// The restored state may have keys that were deleted before authentication was disabled.
  private static void requireNoLostLogin(Backend restored, Backend newest) throws IOException {
    if (needsLogin(restored) && !needsLogin(newest)) {
      throw new IOException(
          "authentication is enabled in the restored state, but not in the backup's newest; add --restore-users, and run `etcdctl-j auth disable` afterwards if anybody may read the restored keys");
    }
  }

  private static boolean needsLogin(Backend store) {
    try (ReadView view = store.read()) {
      return AuthStore.isEnabled(view);
    }
  }

  private static boolean isAfter(BackupPoint one, BackupPoint other) {
    return one.timeline() == other.timeline()
        ? one.index() > other.index()
        : one.timeline() > other.timeline();
  }

  private static boolean hasUsers(Backend store) {
    boolean[] found = {false};
    try (ReadView view = store.read()) {
      NamedRows.forEach(view, Bucket.AUTH_USERS, (_, _) -> found[0] = true);
    }
    return found[0];
  }

  /// Returns a checksum of the users and roles in `store`.
  static long checksum(Backend store) {
    CRC32C sum = new CRC32C();
    try (ReadView view = store.read()) {
      BUCKETS.forEach(
          bucket -> StoreSnapshot.forEachRow(view, bucket, (_, row) -> sum.update(row)));
    }
    return sum.getValue();
  }

  @Override
  public OutputStream download(SnapshotManifest snapshot) throws IOException {
    return Files.newOutputStream(download);
  }

  @Override
  public void load(SnapshotManifest snapshot) {
    WriteBatch batch = users.begin();
    try (BboltReader reader = BboltReader.open(download)) {
      for (Bucket bucket : BUCKETS) {
        for (BboltReader.Cursor rows = reader.cursor(bucket.text()); rows.next(); ) {
          // The names in the bucket `auth` are short, so they are stored as they are.
          NamedRows.put(batch, bucket, ByteString.copyFrom(rows.key()), rows.value());
        }
      }
    }
    batch.publish();
    new DemandingCommit(users, users::doWork).run();
    replay = new BackupReplay(users, snapshot, users::doWork);
  }

  @Override
  public long apply(BackupEntry next) throws IOException {
    Bytes data = next.entry().data();
    boolean isAuth =
        next.entry().type() == EntryType.NORMAL
            && !data.isEmpty()
            && EntryDecoder.command(data.unsafeArray()) instanceof Command.Auth;
    var _ = Objects.requireNonNull(replay).apply(isAuth ? next : next.withData(Bytes.EMPTY));
    return next.revision();
  }

  private void copyTo(Backend store, Runnable commit) {
    Consumer<Consumer<WriteBatch>> write =
        change -> {
          if (!store.hasRoom()) {
            commit.run();
          }
          WriteBatch batch = store.begin();
          change.accept(batch);
          batch.publish();
        };
    for (Bucket bucket : BUCKETS) {
      List<ByteString> names = new ArrayList<>();
      try (ReadView old = store.read()) {
        NamedRows.forEach(old, bucket, (name, _) -> names.add(name));
      }
      names.forEach(name -> write.accept(batch -> NamedRows.delete(batch, bucket, name)));
      try (ReadView view = users.read()) {
        NamedRows.forEach(
            view,
            bucket,
            (name, row) -> write.accept(batch -> NamedRows.put(batch, bucket, name, row)));
      }
    }
  }

  @Override
  public void close() throws IOException {
    if (replay != null) {
      replay.close();
    }
    users.close();
    Files.deleteIfExists(download);
  }
}
