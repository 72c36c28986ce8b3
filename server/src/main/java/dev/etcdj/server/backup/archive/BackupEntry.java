package dev.etcdj.server.backup.archive;

import dev.etcdj.core.statemachine.wire.EntryDecoder;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// A committed entry in a log object.
///
/// ```
/// term u64 | revision u64 | time u64 | type u8 | length u32 | data
/// ```
///
/// @param revision of the store after the entry; 0 if it was applied before the member restarted
/// @param timeMillis wall clock of the uploading member, when it applied the entry or, after a
///     restart, read it from the WAL
public record BackupEntry(Entry entry, long revision, long timeMillis) {
  private static final int HEAD_BYTES = 3 * Long.BYTES + 1 + Integer.BYTES;

  public long index() {
    return entry.index();
  }

  /// The encoded size.
  public int bytes() {
    return HEAD_BYTES + entry.data().length();
  }

  static byte[] encode(List<BackupEntry> entries) {
    List<BackupEntry> stored = entries.stream().map(BackupEntry::withoutToken).toList();
    ByteBuffer out = ByteBuffer.allocate(stored.stream().mapToInt(BackupEntry::bytes).sum());
    for (BackupEntry one : stored) {
      out.putLong(one.entry.term()).putLong(one.revision).putLong(one.timeMillis);
      out.put((byte) one.entry.type().number());
      out.putInt(one.entry.data().length()).put(one.entry.data().unsafeArray());
    }
    return out.array();
  }

  /// A login's entry has the secret part of its token, with which a reader of the backup could
  /// write to the cluster. A restore needs no token, because tokens live only in memory.
  private BackupEntry withoutToken() {
    byte[] data = entry.data().unsafeArray();
    try {
      if (entry.type() != EntryType.NORMAL
          || EntryDecoder.header(data).requestField()
              != InternalRaftRequest.AUTHENTICATE_FIELD_NUMBER) {
        return this;
      }
      InternalRaftRequest.Builder login = InternalRaftRequest.parseFrom(data).toBuilder();
      login.getAuthenticateBuilder().clearSimpleToken().clearPassword();
      return withData(Bytes.wrap(login.build().toByteArray()));
    } catch (IOException _) {
      // No member has made a token from an entry that does not decode.
      return this;
    }
  }

  BackupEntry withData(Bytes data) {
    return new BackupEntry(
        new Entry(entry.term(), entry.index(), entry.type(), data), revision, timeMillis);
  }

  static List<BackupEntry> decode(String name, byte[] bytes, long firstIndex)
      throws DamagedObjectException {
    List<BackupEntry> entries = new ArrayList<>();
    for (ByteBuffer in = ByteBuffer.wrap(bytes); in.hasRemaining(); ) {
      if (in.remaining() < HEAD_BYTES) {
        throw DamagedObjectException.damaged(name, "it ends within an entry");
      }
      long term = in.getLong();
      long revision = in.getLong();
      long timeMillis = in.getLong();
      EntryType type = type(name, in.get());
      int length = in.getInt();
      if (length < 0 || length > in.remaining()) {
        throw DamagedObjectException.damaged(name, "it ends within an entry");
      }
      byte[] data = new byte[length];
      in.get(data);
      Entry entry = new Entry(term, firstIndex + entries.size(), type, Bytes.wrap(data));
      entries.add(new BackupEntry(entry, revision, timeMillis));
    }
    return entries;
  }

  private static EntryType type(String name, int number) throws DamagedObjectException {
    for (EntryType type : EntryType.values()) {
      if (type.number() == number) {
        return type;
      }
    }
    throw DamagedObjectException.damaged(name, "it holds an entry of type " + number);
  }
}
