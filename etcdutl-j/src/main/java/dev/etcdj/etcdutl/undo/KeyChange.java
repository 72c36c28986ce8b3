package dev.etcdj.etcdutl.undo;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.KeyValue;
import java.util.Locale;

/// One write of a plan. A state with version 0 is that of a key that does not exist.
///
/// @param before the state that the planner saw
/// @param after has the value and the lease to write
public record KeyChange(KeyValue before, KeyValue after) {
  /// What a write does to its key.
  public enum Kind {
    CREATE,
    CHANGE,
    DELETE;

    public String verb() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  static KeyValue absent(ByteString key) {
    return new KeyValue(key, 0, 0, 0, ByteString.EMPTY, 0);
  }

  public ByteString key() {
    return before.key();
  }

  public Kind kind() {
    if (before.version() == 0) {
      return Kind.CREATE;
    }
    return after.version() == 0 ? Kind.DELETE : Kind.CHANGE;
  }

  /// Whether the write gives the key to a lease or takes it from one. If the key is a lock, that
  /// changes who holds it.
  public boolean changesLease() {
    return before.lease() != after.lease();
  }

  /// Whether the guarded write may be sent twice. A key never has the same revision again, but it
  /// can be absent again, so a second create could bring back what another client has deleted.
  boolean isRepeatable() {
    return kind() != Kind.CREATE;
  }

  /// Whether a key in `state` needs no write, whoever has brought it there.
  boolean isDoneIn(KeyValue state) {
    return (state.version() == 0) == (after.version() == 0)
        && state.lease() == after.lease()
        && state.value().equals(after.value());
  }

  /// Whether `state` is what this write leaves if nobody writes the key after it.
  boolean hasLedTo(KeyValue state) {
    return isDoneIn(state) && (state.version() == 0 || state.version() == before.version() + 1);
  }
}
