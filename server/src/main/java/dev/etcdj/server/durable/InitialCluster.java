package dev.etcdj.server.durable;

import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberIds;
import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.raft.RawNode;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.server.config.ClusterConfig;
import dev.etcdj.server.config.ServerConfig;
import dev.etcdj.server.config.Urls;
import dev.etcdj.server.config.hosts.UrlComparison;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.SequencedMap;
import java.util.Set;
import java.util.stream.Collectors;

/// The members of a cluster that is bootstrapped, as `--initial-cluster` names them.
///
/// @param members ascending by id
public record InitialCluster(long self, long clusterId, List<Member> members) {

  /// Reads `--initial-cluster`, and uses no discovery.
  ///
  /// @throws StartException when the settings contradict each other (CLUS-11)
  public static InitialCluster of(ServerConfig config) throws StartException {
    if (config.cluster().fault() != null) {
      throw new StartException("error setting up initial cluster: " + config.cluster().fault());
    }
    return of(config, config.cluster().initialMembers());
  }

  /// @param listed the peer URLs of each member, by its name
  /// @throws StartException when the settings contradict the list (CLUS-11)
  public static InitialCluster of(ServerConfig config, SequencedMap<String, List<URI>> listed)
      throws StartException {
    List<URI> own = listed.get(config.identity().name());
    if (own == null) {
      throw new StartException(
          "couldn't find local name \"%s\" in the initial cluster configuration"
              .formatted(config.identity().name()));
    }
    if (config.cluster().state() == ClusterConfig.State.NEW) {
      // Of a member that joins, the cluster knows already where it is.
      requireAdvertised(config, own);
    }
    requireDistinctUrls(listed);
    List<Member> members = new ArrayList<>();
    listed.forEach(
        (name, urls) -> {
          List<String> texts = urls.stream().map(URI::toString).sorted().toList();
          long id = MemberIds.member(texts, config.cluster().token());
          members.add(new Member(id, name, texts, List.of(), false));
        });
    members.sort(Comparator.comparing(Member::id, Long::compareUnsigned));
    List<Long> ids = members.stream().map(Member::id).toList();
    long self = MemberIds.member(Urls.texts(own), config.cluster().token());
    return new InitialCluster(self, MemberIds.cluster(ids), List.copyOf(members));
  }

  /// The same members with the IDs that another `--initial-cluster-token` gives them.
  public InitialCluster withToken(String token) {
    List<Member> renamed = new ArrayList<>();
    long own = 0;
    for (Member member : members) {
      long id = MemberIds.member(member.peerUrls(), token);
      own = member.id() == self ? id : own;
      renamed.add(new Member(id, member.name(), member.peerUrls(), List.of(), false));
    }
    renamed.sort(Comparator.comparing(Member::id, Long::compareUnsigned));
    return new InitialCluster(
        own, MemberIds.cluster(renamed.stream().map(Member::id).toList()), List.copyOf(renamed));
  }

  /// The first entries of the log (CLUS-13).
  List<Entry> firstEntries() {
    List<RawNode.Peer> peers =
        members.stream()
            .map(
                member ->
                    new RawNode.Peer(
                        member.id(),
                        Bytes.wrap(
                            MemberJson.encodeContext(new MemberJson.Context(member, false)))))
            .toList();
    return RawNode.firstEntries(peers, new RaftpbConfChangeCodec());
  }

  private static void requireDistinctUrls(SequencedMap<String, List<URI>> listed)
      throws StartException {
    Set<URI> seen = new HashSet<>();
    for (List<URI> urls : listed.values()) {
      for (URI url : urls) {
        if (!seen.add(url)) {
          throw new StartException("initial cluster %s has duplicate url".formatted(text(listed)));
        }
      }
    }
  }

  private static void requireAdvertised(ServerConfig config, List<URI> own) throws StartException {
    List<String> listed = Urls.texts(own).stream().sorted().toList();
    List<String> advertised = Urls.texts(config.identity().peerUrls()).stream().sorted().toList();
    String unresolved = null;
    try {
      if (listed.equals(advertised)
          || new UrlComparison().indexOf(advertised, List.of(listed)) == 0) {
        return;
      }
    } catch (UnknownHostException e) {
      unresolved = e.getMessage();
    }
    List<String> missing = listed.stream().filter(url -> !advertised.contains(url)).toList();
    String name = config.identity().name();
    if (missing.isEmpty()) {
      throw new StartException(
          "--initial-advertise-peer-urls has %s but missing from --initial-cluster=%s"
              .formatted(
                  advertised.stream()
                      .filter(url -> !listed.contains(url))
                      .collect(Collectors.joining(",")),
                  named(name, advertised)));
    }
    throw new StartException(
        "--initial-cluster has %s but missing from --initial-advertise-peer-urls=%s (%s)"
            .formatted(
                named(name, missing),
                String.join(",", advertised),
                unresolved != null ? unresolved : difference(advertised, listed)));
  }

  private static String named(String name, List<String> urls) {
    return urls.stream().map(url -> name + "=" + url).collect(Collectors.joining(","));
  }

  private static String difference(List<String> advertised, List<String> listed) {
    if (advertised.size() != listed.size()) {
      return "len(%s) != len(%s)".formatted(quoted(advertised), quoted(listed));
    }
    int at = 0;
    while (advertised.get(at).equals(listed.get(at))) {
      at++;
    }
    return "resolved urls: \"%s\" != \"%s\"".formatted(advertised.get(at), listed.get(at));
  }

  private static String quoted(List<String> urls) {
    return urls.stream().map(url -> "\"" + url + "\"").collect(Collectors.joining(" ", "[", "]"));
  }

  private static String text(SequencedMap<String, List<URI>> listed) {
    return listed.entrySet().stream()
        .flatMap(entry -> entry.getValue().stream().map(url -> entry.getKey() + "=" + url))
        .sorted()
        .collect(Collectors.joining(","));
  }
}
