import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/// Lets a runtime that was compiled on Debian 13 run with glibc 2.34: `OlderGlibc FOLDER`.
///
/// The JDK needs nothing that is new in glibc 2.38. But the headers of that version give `scanf`
/// and `strtol` the prefix `__isoc23_`, and `fmod` has a second version there. This program edits
/// the imports of each ELF file, so that it calls the functions that an older compiler would have
/// chosen. It changes no code. A file that needs any other function of 2.38 stays as it is.
///
/// Source of the layout: `elf(5)`, and "Symbol Versioning" in the Linux Standard Base.
final class OlderGlibc {
  private static final String VERSION = "GLIBC_2.38";
  private static final String PREFIX = "__isoc23_";
  private static final Set<String> SAME_NAME = Set.of("fmod", "fmodf");

  /// The magic number, then 64 bits and little-endian.
  private static final long ELF_64 = 0x0102_464c_457fL;

  private static final int SHT_DYNSYM = 11;
  private static final int SHT_GNU_VERNEED = 0x6ffffffe;
  private static final int SHT_GNU_VERSYM = 0x6fffffff;
  private static final int SECTION_HEADER_BYTES = 64;
  private static final int SYMBOL_BYTES = 24;
  private static final short UNVERSIONED = 1;

  private record Section(int offset, int bytes, int link, int info) {}

  private final ByteBuffer file;

  private OlderGlibc(ByteBuffer file) {
    this.file = file;
  }

  public static void main(String[] arguments) throws IOException {
    try (Stream<Path> paths = Files.walk(Path.of(arguments[0]))) {
      for (Path path : paths.filter(OlderGlibc::mayBeElf).toList()) {
        ByteBuffer file = ByteBuffer.wrap(Files.readAllBytes(path)).order(ByteOrder.LITTLE_ENDIAN);
        if (new OlderGlibc(file).edit()) {
          Files.write(path, file.array());
        }
      }
    }
  }

  private static boolean mayBeElf(Path path) {
    return Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)
        && (Files.isExecutable(path) || path.toString().endsWith(".so"));
  }

  /// Returns whether the edited bytes should replace the file.
  private boolean edit() {
    boolean isElf = file.limit() >= Long.BYTES && (file.getLong(0) & 0xffff_ffff_ffffL) == ELF_64;
    Section needs = isElf ? find(SHT_GNU_VERNEED) : null;
    if (needs == null) {
      return false;
    }
    int strings = section(needs.link()).offset();
    Map<Short, Integer> dropped = dropVersion(needs, strings);
    if (dropped.isEmpty() || !renameImports(dropped.keySet(), strings)) {
      return false;
    }
    // The .deb takes its dependency on glibc from the names of versions in the files.
    dropped.values().forEach(name -> file.put(name, new byte[VERSION.length()]));
    return true;
  }

  /// Replaces each need for the version by a copy of another need for the same library.
  ///
  /// @return the offset of the version's name, by the index under which symbols refer to it
  private Map<Short, Integer> dropVersion(Section needs, int strings) {
    Map<Short, Integer> dropped = new HashMap<>();
    int library = needs.offset();
    for (int i = 0; i < needs.info(); i++, library += file.getInt(library + 12)) {
      int unwanted = 0;
      int other = 0;
      int need = library + file.getInt(library + 8);
      for (int j = 0; j < file.getShort(library + 2); j++, need += file.getInt(need + 12)) {
        if (string(strings + file.getInt(need + 8)).equals(VERSION)) {
          unwanted = need;
        } else {
          other = need;
        }
      }
      if (unwanted != 0 && other == 0) {
        return Map.of();
      } else if (unwanted != 0) {
        dropped.put(file.getShort(unwanted + 6), strings + file.getInt(unwanted + 8));
        // These two fields are the hash of the name, and the name.
        file.putInt(unwanted, file.getInt(other)).putInt(unwanted + 8, file.getInt(other + 8));
      }
    }
    return dropped;
  }

  /// Returns false if an import of one of these versions has no older form.
  private boolean renameImports(Set<Short> indexes, int strings) {
    Section symbols = find(SHT_DYNSYM);
    int versions = find(SHT_GNU_VERSYM).offset();
    for (int i = 0; i < symbols.bytes() / SYMBOL_BYTES; i++) {
      int symbol = symbols.offset() + i * SYMBOL_BYTES;
      int version = versions + i * Short.BYTES;
      if (indexes.contains(file.getShort(version))) {
        String name = string(strings + file.getInt(symbol));
        if (name.startsWith(PREFIX)) {
          file.putInt(symbol, file.getInt(symbol) + PREFIX.length());
        } else if (!SAME_NAME.contains(name)) {
          return false;
        }
        file.putShort(version, UNVERSIONED);
      }
    }
    return true;
  }

  private Section find(int type) {
    for (int index = 0; index < file.getShort(60); index++) {
      if (file.getInt(header(index) + 4) == type) {
        return section(index);
      }
    }
    return null;
  }

  private Section section(int index) {
    int at = header(index);
    return new Section(
        file.getInt(at + 24), file.getInt(at + 32), file.getInt(at + 40), file.getInt(at + 44));
  }

  private int header(int index) {
    return file.getInt(40) + index * SECTION_HEADER_BYTES;
  }

  private String string(int offset) {
    StringBuilder text = new StringBuilder();
    for (int at = offset; file.get(at) != 0; at++) {
      text.append((char) file.get(at));
    }
    return text.toString();
  }
}
