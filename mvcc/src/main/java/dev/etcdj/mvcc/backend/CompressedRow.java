package dev.etcdj.mvcc.backend;

import org.jspecify.annotations.Nullable;

/// A value as another store has compressed it. [RowUnpacker] makes it.
public final class CompressedRow {
  final byte[] row;
  final PackedRow header;
  final byte @Nullable [] dictionary;

  CompressedRow(byte[] row, PackedRow header, byte @Nullable [] dictionary) {
    this.row = row;
    this.header = header;
    this.dictionary = dictionary;
  }
}
