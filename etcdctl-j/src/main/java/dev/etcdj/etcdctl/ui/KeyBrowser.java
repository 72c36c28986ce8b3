package dev.etcdj.etcdctl.ui;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.etcdctl.inspect.MemberInspector;
import dev.etcdj.proto.etcdserverpb.KVGrpc;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.mvccpb.KeyValue;
import dev.etcdj.proto.status.EtcdException;
import dev.etcdj.proto.status.RpcError;
import dev.etcdj.proto.text.KeySeparators;
import dev.etcdj.proto.text.SafeText;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads keys by folder, and the versions of one key. All reads are serializable, so that they work
/// without a leader. Only [#value] reads a value.
/// Thread: safe.
final class KeyBrowser {
  /// The limit of one range request, and the most entries of a listing.
  static final int PAGE_KEYS = 200;

  /// The most range requests of one listing. A large folder costs one.
  static final int MAX_RANGES = 8;

  /// The most versions of one response. Each costs one read of the key.
  static final int PAGE_VERSIONS = 20;

  /// A longer key is cut, and cannot be opened.
  static final int MAX_NAME_BYTES = 1024;

  private static final ByteString ZERO = ByteString.copyFrom(new byte[] {0});

  enum KeyKind {
    KEY,
    /// The keys that share the name, which ends with a separator.
    FOLDER,
    /// The keys that share the name, and are too long to be shown.
    CUT
  }

  record ListedKey(String name, KeyKind kind) {}

  /// @param keys how many keys the prefix has from the listing's start on
  /// @param next where the next listing starts; null after the last
  record KeyListing(long keys, List<ListedKey> entries, @Nullable String next) {}

  /// Revisions are strings, because a restore can raise them above what JavaScript counts exactly.
  ///
  /// @param readAt a revision at which this version can be read; its own may be compacted
  /// @param lease in hexadecimal; null if the key has none
  record KeyVersion(
      long version, String revision, String created, String readAt, @Nullable String lease) {}

  /// @param versions the newest first; empty if the key does not exist
  /// @param compacted whether a compaction has removed the version before the last one listed
  /// @param next the revision at which the next older version is read; null if there is none
  record KeyVersions(List<KeyVersion> versions, boolean compacted, @Nullable String next) {}

  private final MemberInspector member;

  KeyBrowser(MemberInspector member) {
    this.member = member;
  }

  /// Lists the keys and folders directly under `prefix`.
  ///
  /// @param start the first key to consider; empty for the prefix itself
  /// @param revision 0 for the newest
  KeyListing list(ByteString prefix, KeySeparators separators, ByteString start, long revision) {
    if (!start.isEmpty() && !start.startsWith(prefix)) {
      throw new IllegalArgumentException("the start of a listing must have its prefix");
    }
    KeyRange all = KeyRange.prefix(prefix);
    List<ListedKey> entries = new ArrayList<>();
    ByteString from = start.isEmpty() ? all.key() : start;
    long keys = 0;
    for (int ranges = 0; ranges < MAX_RANGES; ranges++) {
      RangeResponse page = get(keysOnly(from).setRangeEnd(all.end()).setLimit(PAGE_KEYS), revision);
      keys = Math.max(keys, page.getCount());
      for (KeyValue pair : page.getKvsList()) {
        ByteString key = pair.getKey();
        if (ByteString.unsignedLexicographicalComparator().compare(key, from) < 0) {
          continue; // It is in the folder that was listed last.
        }
        if (entries.size() == PAGE_KEYS) {
          return new KeyListing(keys, entries, SafeText.of(from));
        }
        int separator = indexOf(separators, key, prefix.size());
        int length = Math.min(separator < 0 ? key.size() : separator + 1, MAX_NAME_BYTES);
        KeyKind kind =
            length == separator + 1
                ? KeyKind.FOLDER
                : length < key.size() ? KeyKind.CUT : KeyKind.KEY;
        ByteString name = key.substring(0, length);
        entries.add(new ListedKey(SafeText.of(name), kind));
        from = kind == KeyKind.KEY ? name.concat(ZERO) : KeyRange.prefix(name).end();
        if (!from.startsWith(prefix) || from.equals(ZERO)) {
          return new KeyListing(keys, entries, null);
        }
      }
      if (!page.getMore()) {
        return new KeyListing(keys, entries, null);
      }
    }
    return new KeyListing(keys, entries, SafeText.of(from));
  }

  private static int indexOf(KeySeparators separators, ByteString key, int from) {
    for (int i = from; i < key.size(); i++) {
      if (separators.contains(key.byteAt(i))) {
        return i;
      }
    }
    return -1;
  }

  /// Lists the versions of `key` from `revision` back to its creation. It reads the key just before
  /// each change, because a watch from the past would make the member scan all changes since then.
  KeyVersions versions(ByteString key, long revision) {
    List<KeyVersion> versions = new ArrayList<>();
    long at = revision;
    while (versions.size() < PAGE_VERSIONS) {
      RangeResponse found;
      try {
        // A read of keys only omits the lease, unless it has to load the values to sort by them.
        found = get(keysOnly(key).setSortTarget(RangeRequest.SortTarget.VALUE), at);
      } catch (EtcdException e) {
        if (versions.isEmpty() || !e.text().equals(RpcError.COMPACTED.text())) {
          throw e;
        }
        return new KeyVersions(versions, true, null);
      }
      if (found.getKvsList().isEmpty()) {
        return new KeyVersions(versions, false, null);
      }
      KeyValue pair = found.getKvsList().getFirst();
      versions.add(
          new KeyVersion(
              pair.getVersion(),
              Long.toString(pair.getModRevision()),
              Long.toString(pair.getCreateRevision()),
              Long.toString(at == 0 ? found.getHeader().getRevision() : at),
              pair.getLease() == 0 ? null : "%016x".formatted(pair.getLease())));
      if (pair.getVersion() == 1) {
        return new KeyVersions(versions, false, null);
      }
      at = pair.getModRevision() - 1;
    }
    return new KeyVersions(versions, false, Long.toString(at));
  }

  /// Returns the value that `key` had at `revision`.
  ByteString value(ByteString key, long revision) {
    List<KeyValue> found = get(RangeRequest.newBuilder().setKey(key), revision).getKvsList();
    if (found.isEmpty()) {
      throw new IllegalArgumentException("the key does not exist at this revision");
    }
    return found.getFirst().getValue();
  }

  private static RangeRequest.Builder keysOnly(ByteString key) {
    return RangeRequest.newBuilder().setKey(key).setKeysOnly(true);
  }

  private RangeResponse get(RangeRequest.Builder request, long revision) {
    return member.call(
        KVGrpc.getRangeMethod(), request.setRevision(revision).setSerializable(true).build());
  }
}
