package dev.etcdj.core.membership;

import com.google.gson.JsonObject;
import dev.etcdj.core.json.Json;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Encodes the membership in the format of etcd's v2 store, for the `data` field of a Raft
/// snapshot.
///
/// etcd-j never reads the v2 store, and writes it only for etcd 3.6. That version crashes if a
/// snapshot has no v2 store, or if a later entry changes a member that is missing from the store.
///
/// ```text
/// /0/members/<id>/raftAttributes   {"peerURLs":[…],"isLearner":true}
/// /0/members/<id>/attributes       {"name":…,"clientURLs":[…]}, once the member has started
/// /0/removed_members/<id>          empty
/// /0/version                       3.6.0
/// /1                               the keys of the v2 API: none
/// ```
///
/// Source: etcd 3.6 server/etcdserver/api/membership/storev2.go and v2store/node.go.
public final class V2Store {
  private record RaftAttributes(List<String> peerURLs, @Nullable Boolean isLearner) {}

  private record Attributes(String name, List<String> clientURLs) {}

  private V2Store() {}

  /// Encodes the v2 store as JSON.
  ///
  /// @param clusterVersion null if the leader has not decided the cluster version yet
  public static byte[] encode(
      Collection<Member> members, Set<Long> removed, @Nullable String clusterVersion) {
    JsonObject root = node("/");
    directory(root, "/0");
    directory(root, "/1");
    for (Member member : members) {
      String path = "/0/members/" + MemberIds.hex(member.id());
      put(
          root,
          path + "/raftAttributes",
          Json.text(new RaftAttributes(member.peerUrls(), member.learner() ? true : null)));
      if (!member.clientUrls().isEmpty()) {
        put(
            root,
            path + "/attributes",
            Json.text(new Attributes(member.name(), member.clientUrls())));
      }
    }
    removed.stream()
        .sorted()
        .forEach(id -> put(root, "/0/removed_members/" + MemberIds.hex(id), ""));
    if (clusterVersion != null) {
      put(root, "/0/version", clusterVersion);
    }
    JsonObject store = new JsonObject();
    store.add("Root", root);
    store.addProperty("CurrentVersion", 2);
    return store.toString().getBytes(StandardCharsets.UTF_8);
  }

  private static void put(JsonObject root, String path, String value) {
    find(root, path).addProperty("Value", value);
  }

  /// Makes the v2 store node at `path` a directory, and returns its children. A node is a directory
  /// if it has a `Children` field.
  private static JsonObject directory(JsonObject root, String path) {
    JsonObject node = path.isEmpty() ? root : find(root, path);
    if (!node.has("Children")) {
      node.add("Children", new JsonObject());
    }
    return node.getAsJsonObject("Children");
  }

  /// Returns the v2 store node at `path`. Creates the node and its parents if they are missing.
  private static JsonObject find(JsonObject root, String path) {
    int slash = path.lastIndexOf('/');
    JsonObject siblings = directory(root, path.substring(0, slash));
    String name = path.substring(slash + 1);
    if (!siblings.has(name)) {
      siblings.add(name, node(path));
    }
    return siblings.getAsJsonObject(name);
  }

  private static JsonObject node(String path) {
    JsonObject node = new JsonObject();
    node.addProperty("Path", path);
    return node;
  }
}
