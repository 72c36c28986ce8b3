package dev.etcdj.server.backup.store;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Holds objects under names of the form `folder/name`. An object appears whole or not at all, and
/// is durable when the write returns. A write that throws may have happened, or may still happen.
/// Thread-safe.
///
/// Every call is repeatable, and the AWS SDK and NFS do repeat calls whose response was lost. Reads
/// change nothing, [#create] never replaces an object, and a second [#put] or [#delete] leaves what
/// the first left. A repeat can overtake another writer, so use [#create] where writers compete.
public interface ObjectStore extends AutoCloseable {
  /// Writes the object unless the name is taken. Of two concurrent calls at most one succeeds.
  ///
  /// @return false if the name is taken, possibly by an earlier attempt of this very call. To find
  ///     out whose object it is, write unique contents and read them back
  boolean create(String name, byte[] contents) throws IOException;

  /// Writes or replaces the object.
  void put(String name, byte[] contents) throws IOException;

  /// Returns at most the first `maxBytes` of the object, or null if there is none.
  byte @Nullable [] get(String name, int maxBytes) throws IOException;

  /// Returns the first `limit` names in `folder` that sort after `after`, ascending and without
  /// the folder. Unfinished writes may appear, under names that end with `.tmp`.
  List<String> list(String folder, String after, int limit) throws IOException;

  /// Deletes the object if it exists.
  void delete(String name) throws IOException;

  /// Tests [#create] with a temporary object. A store that passes may still break its promise now
  /// and then.
  ///
  /// @param token a random number, which gives the object a name that no other process uses
  /// @throws IOException if two writers could overwrite each other, or the store cannot be written
  default void requireAtomicCreate(long token) throws IOException {
    WriteCheck.run(this, token, WriteCheck::inSequence);
  }

  /// Tells the store that it held objects at an earlier time. A store that looks empty while it is
  /// unavailable, as an unmounted directory does, fails instead from then on.
  default void expectObjects() {}

  @Override
  void close();
}
