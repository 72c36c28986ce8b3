package dev.etcdj.testkit.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// A disk in memory that can lose everything a real one may lose: file contents that were not
/// synced, whole or by sectors, and names whose directory was not synced. It also fails and stalls
/// on request. Thread-safe.
///
/// It has the methods of the WAL's `FileStore`. The kit cannot name that interface, because the
/// WAL's own tests use the kit, so a module's tests declare it in a subclass.
public abstract class FaultyDisk {
  /// What of the unsynced survives a crash.
  public sealed interface Survival {
    /// Nothing.
    record Nothing() implements Survival {}

    /// Everything, as after a kill of the process. A later crash can still lose it.
    record Everything() implements Survival {}

    /// Of each file any set of sectors, of each directory any prefix of its changes.
    record Sectors(RandomGenerator random) implements Survival {}

    /// Of each file the first bytes that were written, counted over all its writes; all names.
    record FirstBytes(long bytes) implements Survival {}
  }

  /// The calls that [#failNext] can fail.
  public enum Call {
    LIST,
    OPEN,
    READ,
    WRITE,
    TRUNCATE,
    PREALLOCATE,
    LOCK,
    SYNC,
    RENAME,
    DELETE,
    SYNC_DIRECTORY
  }

  private static final String IO_ERROR = "Input/output error";

  /// For each call that is to fail, whether it takes effect first.
  private final Map<Call, Boolean> failures = new EnumMap<>(Call.class);

  private final MemoryDirectory root = new MemoryDirectory();
  private long freeBytes = Long.MAX_VALUE;
  private int syncs;
  private long syncNanos;
  private int writes;
  private int syncsUntilFailure = -1;
  private long bytesUntilWriteFailure = -1;
  private boolean ignoresSyncs;
  private int epoch;
  private Consumer<Path> beforeSync = path -> {};

  // ---- what tests steer and see

  /// Loses what `survival` does not keep; open files and locks are gone.
  public synchronized void crash(Survival survival) {
    epoch++;
    // No later sync would write what a disk that ignores syncs has in its cache.
    boolean flushes = ignoresSyncs && survival instanceof Survival.Everything;
    root.crash(flushes ? new Survival.FirstBytes(Long.MAX_VALUE) : survival);
    ignoresSyncs = false;
    cancelFailures();
    beforeSync = path -> {};
  }

  /// Fills the empty disk `copy` with what this one would hold if nothing unsynced survived a crash
  /// now, and returns it.
  public synchronized <D extends FaultyDisk> D copyDurableTo(D copy) {
    root.durableInto(((FaultyDisk) copy).root);
    return copy;
  }

  /// The `n`-th sync of file contents from now on fails (0: the next), and what it should have made
  /// durable will not become so, even if a later one succeeds.
  public synchronized void failSync(int n) {
    syncsUntilFailure = n;
  }

  /// Makes the next `call` fail with an I/O error.
  ///
  /// @param takesEffect whether it first changes the disk as if it succeeded
  public synchronized void failNext(Call call, boolean takesEffect) {
    failures.put(call, takesEffect);
  }

  /// Gives the disk unlimited space, and cancels the failures that have not happened yet.
  public synchronized void heal() {
    freeBytes = Long.MAX_VALUE;
    cancelFailures();
  }

  /// Whether the failure that [#failNext] has set for `call` is still to come.
  public synchronized boolean willFail(Call call) {
    return failures.containsKey(call);
  }

  private void cancelFailures() {
    failures.clear();
    syncsUntilFailure = -1;
    bytesUntilWriteFailure = -1;
  }

  private void begin(Call call) throws IOException {
    if (failures.remove(call, false)) {
      throw new IOException(IO_ERROR);
    }
  }

  private void end(Call call) throws IOException {
    if (failures.remove(call) != null) {
      throw new IOException(IO_ERROR);
    }
  }

  /// Until the next crash, syncs of file contents report success and make nothing durable.
  public synchronized void ignoreSyncs() {
    ignoresSyncs = true;
  }

  /// The write that passes `bytes` more bytes stops there and fails.
  public synchronized void failWriteAfter(long bytes) {
    bytesUntilWriteFailure = bytes;
  }

  /// No more than `bytes` further bytes can be allocated.
  public synchronized void leaveFree(long bytes) {
    freeBytes = bytes;
  }

  /// Runs before every sync of a file or directory, outside any lock, so that it may stall.
  public synchronized void beforeSync(Consumer<Path> hook) {
    beforeSync = hook;
  }

  /// Each sync of a file reports that it took `nanos`. It does not wait.
  public synchronized void reportSyncsOf(long nanos) {
    syncNanos = nanos;
  }

  /// How many syncs of file contents were asked for.
  public synchronized int syncs() {
    return syncs;
  }

  /// How many writes were asked for.
  public synchronized int writes() {
    return writes;
  }

  /// Contents as a reader sees them.
  public synchronized byte[] contents(Path path) throws IOException {
    return file(path).contents();
  }

  /// Replaces contents, durably: damage.
  public synchronized void damage(Path path, byte[] contents) throws IOException {
    MemoryFile node = file(path);
    node.resize(0);
    node.write(0, contents.clone());
    node.sync();
  }

  // ---- FileStore

  public synchronized boolean exists(Path path) {
    Path above = path.getParent();
    MemoryDirectory parent = above == null ? null : directoryOrNull(above);
    return above == null || (parent != null && parent.get(name(path)) != null);
  }

  public synchronized List<String> list(Path directory) throws IOException {
    end(Call.LIST);
    MemoryDirectory node = directoryOrNull(directory);
    return node == null ? List.of() : node.names();
  }

  public synchronized void createDirectories(Path directory) {
    MemoryDirectory at = root;
    for (Path step : directory) {
      MemoryNode next = at.get(step.toString());
      if (next == null) {
        next = new MemoryDirectory();
        at.put(step.toString(), next);
      }
      at = (MemoryDirectory) next;
    }
  }

  private void create(Path path) throws IOException {
    MemoryDirectory parent = directory(path.getParent());
    if (parent.get(name(path)) != null) {
      throw new FileAlreadyExistsException(path.toString());
    }
    parent.put(name(path), new MemoryFile());
  }

  public synchronized void rename(Path from, Path to) throws IOException {
    begin(Call.RENAME);
    MemoryDirectory parent = directory(from.getParent());
    MemoryDirectory newParent = directory(to.getParent());
    MemoryNode node = parent.get(name(from));
    if (node == null) {
      throw new NoSuchFileException(from.toString());
    }
    if (newParent.get(name(to)) instanceof MemoryDirectory old && !old.names().isEmpty()) {
      throw new IOException("not empty: " + to);
    }
    if (parent == newParent) {
      parent.move(name(from), name(to));
    } else {
      // Until both directories are synced, a crash may leave both names or neither.
      newParent.put(name(to), node);
      parent.remove(name(from));
    }
    end(Call.RENAME);
  }

  public synchronized void delete(Path path) throws IOException {
    begin(Call.DELETE);
    MemoryDirectory parent = directoryOrNull(path.getParent());
    MemoryNode node = parent == null ? null : parent.get(name(path));
    if (parent == null || node == null) {
      return;
    }
    if (node instanceof MemoryDirectory directory && !directory.names().isEmpty()) {
      throw new IOException("not empty: " + path);
    }
    if (node instanceof MemoryFile file) {
      freeBytes += freeBytes == Long.MAX_VALUE ? 0 : file.size();
    }
    parent.remove(name(path));
    end(Call.DELETE);
  }

  public synchronized long usableBytes(Path directory) {
    return freeBytes;
  }

  public boolean isMountPoint(Path directory) {
    return false;
  }

  public void syncDirectory(Path directory) throws IOException {
    hook().accept(directory);
    synchronized (this) {
      begin(Call.SYNC_DIRECTORY);
      directory(directory).sync();
      end(Call.SYNC_DIRECTORY);
    }
  }

  private synchronized Consumer<Path> hook() {
    return beforeSync;
  }

  private @Nullable MemoryDirectory directoryOrNull(@Nullable Path path) {
    if (path == null) {
      return null;
    }
    @Nullable MemoryNode at = root;
    for (Path step : path) {
      at = at instanceof MemoryDirectory directory ? directory.get(step.toString()) : null;
    }
    return at instanceof MemoryDirectory directory ? directory : null;
  }

  private MemoryDirectory directory(@Nullable Path path) throws IOException {
    MemoryDirectory found = directoryOrNull(path);
    if (found == null) {
      throw new NoSuchFileException(String.valueOf(path));
    }
    return found;
  }

  private MemoryFile file(Path path) throws IOException {
    if (directory(path.getParent()).get(name(path)) instanceof MemoryFile file) {
      return file;
    }
    throw new NoSuchFileException(path.toString());
  }

  private static String name(Path path) {
    return path.getFileName().toString();
  }

  /// An open file, with the methods of `StoredFile`.
  public class Handle {
    private final Path path;
    private final MemoryFile node;
    private final boolean writable;
    private final int openedIn;
    private boolean open = true;

    protected Handle(Path path, boolean creates, boolean writable) throws IOException {
      this.path = path;
      this.writable = writable;
      synchronized (FaultyDisk.this) {
        begin(Call.OPEN);
        if (creates) {
          create(path);
        }
        node = file(path);
        openedIn = epoch;
        end(Call.OPEN);
      }
    }

    public long size() throws IOException {
      synchronized (FaultyDisk.this) {
        check(false);
        return node.size();
      }
    }

    public int read(ByteBuffer into, long position) throws IOException {
      synchronized (FaultyDisk.this) {
        check(false);
        end(Call.READ);
        int bytes = (int) Math.min(into.remaining(), node.size() - position);
        if (bytes <= 0) {
          return into.hasRemaining() ? -1 : 0;
        }
        node.read(into, position, bytes);
        return bytes;
      }
    }

    public long write(ByteBuffer from, long position) throws IOException {
      synchronized (FaultyDisk.this) {
        check(true);
        writes++;
        begin(Call.WRITE);
        long room = Long.MAX_VALUE;
        if (bytesUntilWriteFailure >= 0) {
          room = bytesUntilWriteFailure;
          bytesUntilWriteFailure -= Math.min(bytesUntilWriteFailure, from.remaining());
        }
        if (freeBytes < Long.MAX_VALUE) {
          room = Math.min(room, freeBytes + Math.max(0, node.size() - position));
        }
        byte[] bytes = new byte[(int) Math.min(room, from.remaining())];
        from.get(bytes);
        allocate(position + bytes.length);
        node.write(position, bytes);
        end(Call.WRITE);
        if (from.hasRemaining()) {
          throw new IOException("No space left on device");
        }
        return 0;
      }
    }

    public void truncate(long size) throws IOException {
      synchronized (FaultyDisk.this) {
        check(true);
        begin(Call.TRUNCATE);
        if (size < node.size()) {
          freeBytes += freeBytes == Long.MAX_VALUE ? 0 : node.size() - size;
          node.resize(size);
        }
        end(Call.TRUNCATE);
      }
    }

    public void preallocate(long size) throws IOException {
      synchronized (FaultyDisk.this) {
        check(true);
        begin(Call.PREALLOCATE);
        if (size > node.size()) {
          // As on ext4, an allocation that fails keeps the space that it found.
          long reached = node.size() + Math.min(size - node.size(), freeBytes);
          allocate(reached);
          node.resize(reached);
          if (reached < size) {
            throw new IOException("No space left on device");
          }
        }
        end(Call.PREALLOCATE);
      }
    }

    private void allocate(long size) {
      if (freeBytes < Long.MAX_VALUE && size > node.size()) {
        freeBytes -= size - node.size();
      }
    }

    public long sync() throws IOException {
      hook().accept(path);
      synchronized (FaultyDisk.this) {
        check(true);
        syncs++;
        if (syncsUntilFailure == 0 || failures.remove(Call.SYNC, false)) {
          syncsUntilFailure = -1;
          node.forgetUnsynced();
          throw new IOException(IO_ERROR);
        }
        syncsUntilFailure -= syncsUntilFailure > 0 ? 1 : 0;
        if (!ignoresSyncs) {
          node.sync();
        }
        end(Call.SYNC);
        return syncNanos;
      }
    }

    public boolean tryLock() throws IOException {
      synchronized (FaultyDisk.this) {
        check(true);
        end(Call.LOCK);
        if (node.lockHolder != null && !equals(node.lockHolder)) {
          return false;
        }
        node.lockHolder = this;
        return true;
      }
    }

    public void close() {
      synchronized (FaultyDisk.this) {
        open = false;
        if (equals(node.lockHolder)) {
          node.lockHolder = null;
        }
      }
    }

    private void check(boolean forWriting) throws IOException {
      if (!open || openedIn != epoch || (forWriting && !writable)) {
        throw new IOException("not open" + (forWriting ? " for writing: " : ": ") + path);
      }
    }
  }
}
