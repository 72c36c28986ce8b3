package dev.etcdj.robustness.chaos;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Finds sockets in Linux's table of TCP connections. Thread-safe.
///
/// Other programs can make the table long, and reading it blocks a carrier of the relays' virtual
/// threads. So one thread reads at a time, and the threads that wait share the next read.
final class SocketTable {
  private String table = "";
  private long readNanos = System.nanoTime();

  /// Returns the inode of the socket that is connected from `port`, or "none".
  String inode(int port) throws IOException {
    String text = readSince(System.nanoTime());
    String local = ":%04X".formatted(port);
    for (int at = text.indexOf(local); at >= 0; at = text.indexOf(local, at + 1)) {
      String line = text.substring(text.lastIndexOf('\n', at) + 1, text.indexOf('\n', at));
      String[] fields = line.strip().split("\\s+");
      if (fields[1].endsWith(local) && !fields[9].equals("0")) {
        return fields[9];
      }
    }
    return "none";
  }

  private synchronized String readSince(long nanos) throws IOException {
    if (readNanos - nanos <= 0) {
      long began = System.nanoTime();
      table = read("/proc/net/tcp") + read("/proc/net/tcp6");
      readNanos = began;
    }
    return table;
  }

  private static String read(String file) throws IOException {
    return Files.readString(Path.of(file), ISO_8859_1);
  }
}
