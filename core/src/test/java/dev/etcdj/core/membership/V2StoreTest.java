package dev.etcdj.core.membership;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// Guarantee: the store has the nodes that etcd 3.6 writes for the same membership. Source: its
/// `RaftCluster.Store`. `testing/robustness/checks/run swap` lets real etcd 3.6 read one.
class V2StoreTest {
  @Test
  void holdsMembersRemovedIdsAndTheVersion() {
    List<Member> members =
        List.of(
            new Member(-1, "a", List.of("http://a:2380"), List.of("http://a:2379"), false),
            new Member(2, "", List.of("http://b:2380"), List.of(), true));
    String json = new String(V2Store.encode(members, Set.of(0xcL), "3.6.0"), UTF_8);
    List<String> nodes = new ArrayList<>();
    walk(JsonParser.parseString(json).getAsJsonObject().getAsJsonObject("Root"), nodes);
    assertEquals(
        """
        /
        /0
        /0/members
        /0/members/ffffffffffffffff
        /0/members/ffffffffffffffff/raftAttributes={"peerURLs":["http://a:2380"]}
        /0/members/ffffffffffffffff/attributes={"name":"a","clientURLs":["http://a:2379"]}
        /0/members/2
        /0/members/2/raftAttributes={"peerURLs":["http://b:2380"],"isLearner":true}
        /0/removed_members
        /0/removed_members/c=
        /0/version=3.6.0
        /1
        """
            .lines()
            .toList(),
        nodes);
  }

  private static void walk(JsonObject node, List<String> nodes) {
    String path = node.get("Path").getAsString();
    if (node.has("Children")) {
      nodes.add(path);
      node.getAsJsonObject("Children")
          .asMap()
          .values()
          .forEach(child -> walk(child.getAsJsonObject(), nodes));
    } else {
      nodes.add(path + "=" + node.get("Value").getAsString());
    }
  }
}
