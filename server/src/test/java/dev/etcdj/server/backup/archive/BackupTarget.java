package dev.etcdj.server.backup.archive;

import com.google.common.primitives.Bytes;
import dev.etcdj.server.backup.store.ObjectStore;
import dev.etcdj.server.fuzz.FuzzTarget;
import dev.etcdj.server.fuzz.Samples;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/// The pieces of an input are a manifest, a part, a log header and its entries. A piece that begins
/// like a sealed section gets the right checksum, and any other is sealed.
public final class BackupTarget implements FuzzTarget {
  private static final String MANIFEST = Backup.name(Backup.SNAPSHOTS, 1);
  private static final String PART = Backup.partName(1, 0);
  private static final String LOG = Backup.name(Backup.LOG, 2);

  private final Envelope envelope = Envelope.withKeysOf(null);

  public BackupTarget() throws IOException {}

  @Override
  public List<byte[]> seeds() {
    byte[] part = FuzzTarget.bytes("part".repeat(20));
    var contents = new SnapshotManifest.Contents(part.length, 1, checksum(part), 0);
    var manifest = new SnapshotManifest(1, new BackupPoint(1, 4, 2, 9), 0, 2, contents, 7, 0);
    var end = new BackupPoint(1, 6, 4, 9);
    var header = new LogHeader(2, 7, 1, 1, 5, end, 0, LogHeader.Fingerprint.NONE);
    var entries =
        List.of(
            new BackupEntry(Samples.entry(1, 5), 3, 9), new BackupEntry(Samples.entry(1, 6), 4, 9));
    List<byte[]> plain =
        List.of(manifest.encode(), part, header.encode(0), BackupEntry.encode(entries));
    return List.of(
        FuzzTarget.join(plain),
        FuzzTarget.join(plain.stream().map(piece -> section("", 0, piece)).toList()));
  }

  @Override
  public void parse(byte[] input) throws IOException {
    List<byte[]> pieces = FuzzTarget.split(input);
    if (pieces.size() < 4) {
      return;
    }
    Map<String, byte[]> objects = new TreeMap<>();
    objects.put(MANIFEST, section(MANIFEST, 0, pieces.get(0)));
    objects.put(PART, section(PART, 0, pieces.get(1)));
    objects.put(LOG, Bytes.concat(section(LOG, 0, pieces.get(2)), section(LOG, 1, pieces.get(3))));
    try (Backup backup = new Backup(new MemoryStore(objects), null, Runnable::run)) {
      backup.lastReachable();
      backup.ranges(_ -> {}).toString();
      SnapshotManifest snapshot = backup.manifest(1);
      backup.download(snapshot, OutputStream.nullOutputStream(), _ -> {});
      backup.requireParts(snapshot);
    } catch (IOException damaged) {
      // The backup's own errors have no cause. A transfer wraps whatever else it meets.
      if (damaged.getCause() != null) {
        throw damaged;
      }
    }
  }

  /// Four bytes of zstd can stand for 128 KiB, and a manifest is read three times.
  @Override
  public long allocationPerByte() {
    return 3 * (32 << 10);
  }

  private byte[] section(String name, int number, byte[] piece) {
    if (piece.length < 8 || piece[0] != 'E') {
      return envelope.seal(name, number, piece, piece.length);
    }
    byte[] covered = Arrays.copyOf(piece, piece.length - Integer.BYTES);
    long checksum = checksum(Bytes.concat(FuzzTarget.bytes(name + "#" + number), covered));
    return ByteBuffer.allocate(piece.length).put(covered).putInt((int) checksum).array();
  }

  private static long checksum(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return crc.getValue();
  }

  private record MemoryStore(Map<String, byte[]> byName) implements ObjectStore {
    @Override
    public byte[] get(String name, int maxBytes) {
      byte[] object = byName.get(name);
      return object == null ? null : Arrays.copyOf(object, Math.min(object.length, maxBytes));
    }

    @Override
    public List<String> list(String folder, String after, int limit) {
      return byName.keySet().stream()
          .filter(name -> name.startsWith(folder + "/"))
          .map(name -> name.substring(folder.length() + 1))
          .filter(name -> name.compareTo(after) > 0)
          .limit(limit)
          .toList();
    }

    @Override
    public boolean create(String name, byte[] contents) {
      return byName.putIfAbsent(name, contents) == null;
    }

    @Override
    public void put(String name, byte[] contents) {
      byName.put(name, contents);
    }

    @Override
    public void delete(String name) {
      byName.remove(name);
    }

    @Override
    public void close() {}
  }
}
