package dev.etcdj.server.backup.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.etcdj.server.backup.store.DirectoryStore;
import dev.etcdj.server.durable.DataDir;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// What a data directory remembers of the backups that it has used, so that the cluster can return
/// to one after it has run with another URL. For one thread.
///
/// The newest claim is in the file of [TimelineClaim], which every release reads. The file
/// `member/snap/backup-history` has a line for each claim, and a line `url URL` for each location.
public final class ClaimFiles {
  private static final String HISTORY = "backup-history";
  private static final int MAX_URLS = 16;
  private static final int MAX_BYTES = 64 << 10;

  private final DataDir dir;
  private final String urlLine;

  public ClaimFiles(DataDir dir, URI url) {
    this.dir = dir;
    this.urlLine = "url " + url.toASCIIString().replaceFirst("/*(\\?.*)?$", "");
  }

  /// Gives a new data directory its first claim.
  static void create(DataDir dir, TimelineClaim claim) throws IOException {
    new DirectoryStore(dir.snap()).put(HISTORY, (claim.line() + "\n").getBytes(UTF_8));
    claim.write(dir);
  }

  /// Returns the claims, newest first.
  public List<TimelineClaim> read() throws IOException {
    Map<Long, TimelineClaim> byTimeline = new LinkedHashMap<>();
    Stream.concat(Stream.of(TimelineClaim.read(dir)), history().stream().map(TimelineClaim::parse))
        .filter(claim -> claim.kind() != TimelineClaim.Kind.NONE)
        .forEach(
            claim ->
                byTimeline.merge(
                    claim.timelineId(),
                    claim,
                    (first, next) -> next.stored().equals(first) ? next : first));
    return List.copyOf(byTimeline.values());
  }

  /// Whether this data directory has had a claim at the URL.
  public boolean hasUsedUrl() throws IOException {
    return history().contains(urlLine);
  }

  /// The files are durable on return.
  ///
  /// @param claims newest first
  public void write(List<TimelineClaim> claims) throws IOException {
    List<String> lines = new ArrayList<>();
    claims.forEach(claim -> lines.add(claim.line()));
    Stream.concat(Stream.of(urlLine), history().stream().filter(line -> line.startsWith("url ")))
        .distinct()
        .limit(MAX_URLS)
        .forEach(lines::add);
    new DirectoryStore(dir.snap()).put(HISTORY, (String.join("\n", lines) + "\n").getBytes(UTF_8));
    (claims.isEmpty() ? TimelineClaim.NONE : claims.getFirst()).write(dir);
  }

  private List<String> history() throws IOException {
    byte[] bytes = new DirectoryStore(dir.snap()).get(HISTORY, MAX_BYTES);
    return bytes == null ? List.of() : new String(bytes, UTF_8).lines().toList();
  }
}
