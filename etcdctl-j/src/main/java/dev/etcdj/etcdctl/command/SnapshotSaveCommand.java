package dev.etcdj.etcdctl.command;

import dev.etcdj.client.Client;
import dev.etcdj.client.maintenance.SnapshotReader;
import dev.etcdj.client.maintenance.SnapshotReader.Part;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.text.ErrorText;
import dev.etcdj.etcdctl.text.RawText;
import dev.etcdj.proto.files.FileErrors;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// `snapshot save`: takes a backup. The file has its name only when it is whole and on the disk;
/// until then it is called `….part`.
public final class SnapshotSaveCommand {
  /// The file is synced in steps. On a member's disk, gigabytes of dirty pages would stall its WAL.
  private static final int SYNC_BYTES = 8 << 20;

  private SnapshotSaveCommand() {}

  public static CtlCommand command() {
    return new CtlCommand(
        "snapshot save",
        "<filename>",
        "Stores an etcd node backend snapshot to a given file",
        SnapshotSaveCommand::run);
  }

  private static void run(Arguments arguments, Session session) {
    Parse.count(arguments, 1, "snapshot save expects one argument <filename>");
    String name = arguments.at(0);
    if (session.endpointsOrNone().size() != 1) {
      throw new Failure(
          Failure.INTERRUPTED,
          "snapshot must be requested to one selected node, not multiple ["
              + String.join(" ", session.endpointsOrNone())
              + "]");
    }
    // As in etcdctl, a wrong TLS flag is reported before a wrong file.
    var _ = session.tls();
    String version;
    try {
      version = save(name, session);
    } catch (EtcdException e) {
      throw new Failure(Failure.INTERRUPTED, ErrorText.of(e));
    } catch (NoSuchFileException e) {
      throw new Failure(
          Failure.INTERRUPTED,
          FileErrors.withUser(
              "could not open "
                  + e.getFile()
                  + " (open "
                  + e.getFile()
                  + ": no such file or directory)"));
    } catch (IOException e) {
      throw new Failure(Failure.INTERRUPTED, "could not write snapshot: " + reason(e, name));
    }
    session.console().line("Snapshot saved at " + name);
    if (!version.isEmpty()) {
      session.console().line("Server version " + version);
    }
  }

  /// The error of a write, as on a full disk, has no path.
  private static String reason(IOException failure, String name) {
    if (failure instanceof AccessDeniedException) {
      return FileErrors.withUser(failure.getMessage() + ": permission denied");
    }
    String text = String.valueOf(failure.getMessage());
    return failure instanceof FileSystemException
        ? FileErrors.withUser(text)
        : FileErrors.withUser(text, name);
  }

  private static String save(String name, Session session) throws IOException {
    Path file = RawText.path(name);
    Path part = RawText.path(name + ".part");
    try (FileChannel out = create(part)) {
      String version = copy(session, out);
      out.force(true);
      Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
      return version;
    } finally {
      Files.deleteIfExists(part);
    }
  }

  private static FileChannel create(Path part) throws IOException {
    // It holds every value and every password's hash.
    return FileChannel.open(
        part,
        Set.of(
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE,
            StandardOpenOption.TRUNCATE_EXISTING),
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
  }

  /// Copies the snapshot, which ends with the SHA-256 of what is before it.
  ///
  /// @return the server's version; empty: it does not say
  private static String copy(Session session, FileChannel out) throws IOException {
    Client client = session.client();
    // A member that is not there fails here. The stream itself may last, and waits for its turn.
    session.await(client.maintenance().status(session.endpoints().getFirst()));
    SnapshotDigest digest = new SnapshotDigest();
    String version = "";
    long synced = 0;
    try (SnapshotReader reader = client.maintenance().snapshot();
        ProgressBar bar = new ProgressBar()) {
      CompletableFuture<Void> timeout = timeout(session);
      while (true) {
        CompletableFuture<Optional<Part>> next = reader.next();
        Session.get(CompletableFuture.anyOf(next, timeout));
        Optional<Part> part = next.join();
        if (part.isEmpty()) {
          break;
        }
        version = version.isEmpty() ? part.get().serverVersion() : version;
        digest.add(part.get().bytes());
        for (ByteBuffer piece : part.get().bytes().asReadOnlyByteBufferList()) {
          while (piece.hasRemaining()) {
            out.write(piece);
          }
        }
        long saved = out.position();
        if (saved - synced >= SYNC_BYTES) {
          out.force(false);
          synced = saved;
        }
        bar.at(saved, saved + part.get().remainingBytes());
      }
    }
    digest.check();
    return version;
  }

  /// Fails when `--command-timeout` is over, which here counts only when it is given.
  private static CompletableFuture<Void> timeout(Session session) {
    CompletableFuture<Void> timeout = new CompletableFuture<>();
    if (session.globals().arguments().has("command-timeout")) {
      CompletableFuture.delayedExecutor(
              session.globals().duration("command-timeout").toMillis(), TimeUnit.MILLISECONDS)
          .execute(
              () -> timeout.completeExceptionally(RpcError.CONTEXT_DEADLINE_EXCEEDED.exception()));
    }
    return timeout;
  }
}
