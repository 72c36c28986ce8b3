package dev.etcdj.etcdutl.command.store;

import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.text.Columns;
import dev.etcdj.etcdutl.command.CommandContext;
import dev.etcdj.etcdutl.offline.BackupStatus;
import dev.etcdj.etcdutl.offline.HistoryHash;
import dev.etcdj.proto.text.ByteSizes;
import java.util.List;
import java.util.stream.Stream;

/// Prints the status or the hash of a store in one of etcdutl's formats.
final class StorePrinter {
  /// A value with its names in the formats `fields`, `json` and `table`.
  ///
  /// @param cell the value in the formats `simple` and `table`
  private record Field(String label, String key, String title, Object value, String cell) {
    Field(String label, String key, String title, Object value) {
      this(label, key, title, value, value.toString());
    }
  }

  private final CommandContext context;

  /// @throws Failure if `--write-out` names no format
  StorePrinter(CommandContext context) {
    this.context = context;
    if (!List.of("fields", "json", "protobuf", "simple", "table").contains(context.format)) {
      throw new Failure(Failure.BAD_FEATURE, "unsupported output format");
    }
  }

  void print(BackupStatus status) {
    long hash = Integer.toUnsignedLong(status.hash());
    long bytes = status.bytes();
    print(
        new Field("Hash", "hash", "HASH", hash, Long.toHexString(hash)),
        new Field("Revision", "revision", "REVISION", status.revision()),
        new Field("Keys", "totalKey", "TOTAL KEYS", status.keys()),
        new Field("Size", "totalSize", "TOTAL SIZE", bytes, ByteSizes.format(bytes)),
        new Field("Version", "version", "VERSION", status.version()));
  }

  void print(HistoryHash found) {
    print(
        new Field("Hash", "hash", "HASH", Integer.toUnsignedLong(found.hash())),
        new Field("Hash revision", "hashRevision", "HASH REVISION", found.revision()),
        new Field("Compact revision", "compactRevision", "COMPACT REVISION", found.compacted()));
  }

  private void print(Field... fields) {
    List<String> cells = Stream.of(fields).map(Field::cell).toList();
    List<String> lines =
        switch (context.format) {
          case "fields" ->
              Stream.of(fields).map(field -> '"' + field.label + "\" : " + field.value).toList();
          case "json" -> List.of(json(fields));
          case "simple" -> List.of(String.join(", ", cells));
          case "table" ->
              Columns.framed(Stream.of(fields).map(Field::title).toList(), List.of(cells));
          default -> throw context.unsupportedFormat();
        };
    lines.forEach(line -> context.out.print(line + "\n"));
  }

  private static String json(Field... fields) {
    JsonObject json = new JsonObject();
    for (Field field : fields) {
      json.add(
          field.key,
          field.value instanceof Long number
              ? new JsonPrimitive(number)
              : new JsonPrimitive(field.cell));
    }
    return json.toString();
  }
}
