package dev.etcdj.server.autojoin;

import static java.util.Objects.requireNonNull;

import dev.etcdj.core.json.Json;
import dev.etcdj.server.durable.joinfiles.Exclusion;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The messages of auto-join on the peer port. They are JSON, and the names of the record
/// components are the wire format.
public final class JoinMessages {
  /// Takes an empty body and returns a [Status].
  public static final String STATUS_PATH = "/members/auto-join/status";

  /// Takes a [Request]. The leader responds with 200 when it has made a step, with [#ID_REMOVED],
  /// or with another status and the reason as text.
  public static final String JOIN_PATH = "/members/auto-join/join";

  /// The requested ID was removed from the cluster, and can never be added again.
  static final int ID_REMOVED = 410;

  /// The leader's settings differ from the sender's.
  static final int SETTINGS_DIFFER = 412;

  /// The member is stopping, and counts as silent.
  static final int STOPPING = 503;

  private JoinMessages() {}

  /// Who sends a message, and to which cluster its settings say that it belongs.
  record Sender(String name, String token, String founderUrl) {
    Sender {
      requireNonNull(name);
      requireNonNull(token);
      requireNonNull(founderUrl);
    }
  }

  /// @param id the member ID; for an empty member, the random ID under which it would join
  /// @param size the wanted size that the member read last, or [WantedSize#UNKNOWN]
  /// @param cluster null if the member is empty
  /// @param exclusion null if the member has data or no such proof
  record Status(
      Sender sender,
      long id,
      int size,
      @Nullable ClusterView cluster,
      @Nullable Exclusion exclusion) {
    Status {
      requireNonNull(sender);
    }

    Status(Sender sender, long id, int size, @Nullable ClusterView cluster) {
      this(sender, id, size, cluster, null);
    }

    /// Whether the member has proof that a cluster at this revision was replaced.
    boolean provesReplaced(long revision) {
      return exclusion != null && revision < exclusion.takeOverRevision();
    }
  }

  /// What a member with data knows of its cluster.
  ///
  /// @param leader 0 if unknown
  /// @param positions the listed members that belong to the cluster
  /// @param yields the member has given way to another cluster, and serves no clients
  /// @param dataDir for the commands in other members' logs
  record ClusterView(
      long id,
      long leader,
      long term,
      long committed,
      List<Position> positions,
      long revision,
      boolean yields,
      String dataDir) {
    ClusterView {
      positions = List.copyOf(positions);
      requireNonNull(dataDir);
    }

    List<Position> voters() {
      return positions.stream().filter(position -> !position.learner()).toList();
    }

    /// The ID of the member at this index of `--initial-cluster`, or 0.
    long memberAt(int index) {
      return positions.stream()
          .filter(position -> position.index() == index)
          .mapToLong(Position::id)
          .findFirst()
          .orElse(0);
    }
  }

  /// @param index in `--initial-cluster`, from 0
  record Position(int index, long id, boolean learner) {}

  /// Asks the leader to add the sender as a learner.
  ///
  /// @param replaces the ID that the cluster has at the sender's position, or 0
  record Request(
      Sender sender,
      List<String> peerUrls,
      long clusterId,
      long id,
      long replaces,
      int maxLearners) {
    Request {
      requireNonNull(sender);
      peerUrls = List.copyOf(peerUrls);
    }
  }

  static byte[] encode(Record message) {
    return Json.bytes(message);
  }

  /// @return null if `body` is not such a message
  static <T extends Record> @Nullable T decode(byte[] body, Class<T> type) {
    try {
      return Json.parse(body, type);
    } catch (IllegalArgumentException malformed) {
      return null;
    }
  }
}
