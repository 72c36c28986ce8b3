package dev.etcdj.core.membership;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collection;
import java.util.List;

/// Computes member IDs and cluster IDs. Each ID is the first 8 bytes of a SHA-1 hash
/// (CLUS-1..CLUS-4).
public final class MemberIds {
  private MemberIds() {}

  /// Computes a member's ID. The order of `peerUrls` does not matter.
  ///
  /// @param clusterToken the cluster token for a member of the initial cluster, or the current time
  ///     for a member that is added later
  public static long member(Collection<String> peerUrls, String clusterToken) {
    String text = String.join("", peerUrls.stream().sorted().toList()) + clusterToken;
    return firstLong(text.getBytes(StandardCharsets.UTF_8));
  }

  /// Returns the ID of the cluster whose initial members have the IDs `memberIds`.
  public static long cluster(List<Long> memberIds) {
    ByteBuffer ids = ByteBuffer.allocate(memberIds.size() * Long.BYTES);
    memberIds.stream().sorted(Long::compareUnsigned).forEach(ids::putLong);
    return firstLong(ids.array());
  }

  /// Formats an ID as it appears in logs, URLs, headers and backend keys (CLUS-5).
  public static String hex(long id) {
    return Long.toHexString(id);
  }

  private static long firstLong(byte[] input) {
    try {
      return ByteBuffer.wrap(MessageDigest.getInstance("SHA-1").digest(input)).getLong();
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JVM has SHA-1", e);
    }
  }
}
