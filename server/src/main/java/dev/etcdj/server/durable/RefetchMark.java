package dev.etcdj.server.durable;

import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.wal.io.RealFileStore;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/// The file `refetch` in a data directory: the member that starts there takes everything anew from
/// the others ([Refetch]). Lines of a word and a value.
///
/// @param member its id, 0 when its log does not tell
/// @param cluster id, 0 likewise
/// @param promised the term and vote of its log; empty when that log may have lost some
/// @param peerUrls where the others were
public record RefetchMark(long member, long cluster, HardState promised, List<String> peerUrls) {
  private static final String NAME = "refetch";

  /// Whether there is one in the data directory `root`.
  public static boolean exists(Path root) {
    return new RealFileStore().exists(root.resolve(NAME));
  }

  /// Where it lies in the data directory `root`.
  public static Path path(Path root) {
    return root.resolve(NAME);
  }

  /// Makes it durable.
  public void write(Path root) throws IOException {
    List<String> lines = new ArrayList<>();
    lines.add("member " + MemberIds.hex(member));
    lines.add("cluster " + MemberIds.hex(cluster));
    lines.add("term " + promised.term());
    lines.add("vote " + MemberIds.hex(promised.vote()));
    peerUrls.forEach(url -> lines.add("peer " + url));
    Path beside = root.resolve(NAME + ".tmp");
    Files.write(beside, lines);
    sync(beside);
    Files.move(beside, root.resolve(NAME), StandardCopyOption.ATOMIC_MOVE);
    sync(root);
  }

  static RefetchMark read(Path root) throws IOException {
    long member = 0;
    long cluster = 0;
    long term = 0;
    long vote = 0;
    List<String> urls = new ArrayList<>();
    try {
      for (String line : Files.readAllLines(root.resolve(NAME))) {
        String value = line.substring(line.indexOf(' ') + 1);
        switch (line.substring(0, Math.max(0, line.indexOf(' ')))) {
          case "member" -> member = Long.parseUnsignedLong(value, 16);
          case "cluster" -> cluster = Long.parseUnsignedLong(value, 16);
          case "term" -> term = Long.parseLong(value);
          case "vote" -> vote = Long.parseUnsignedLong(value, 16);
          case "peer" -> urls.add(value);
          default -> throw new IOException("unknown line: " + line);
        }
      }
    } catch (NumberFormatException e) {
      throw new IOException(e.getMessage(), e);
    }
    return new RefetchMark(member, cluster, new HardState(term, vote, 0), List.copyOf(urls));
  }

  /// Returns once a power failure cannot bring it back: its vote would be older than the log's.
  static void remove(Path root) throws IOException {
    Files.delete(root.resolve(NAME));
    sync(root);
  }

  private static void sync(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }
}
