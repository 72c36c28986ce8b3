package dev.etcdj.etcdctl.command;

import dev.etcdj.client.cluster.ClusterMember;
import dev.etcdj.client.cluster.MemberAddResponse;
import dev.etcdj.client.cluster.MemberListResponse;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.output.Answer;
import dev.etcdj.etcdctl.text.GoText;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;

/// `member`: lists and changes who belongs to the cluster.
public final class MemberCommands {
  private static final String URLS = "peer-urls";

  private MemberCommands() {}

  /// `member add`. In the simple format it also prints the settings that the new member starts
  /// with.
  public static CtlCommand add() {
    return new CtlCommand(
        "member add",
        "<memberName> [options]",
        "Adds a member into the cluster",
        List.of(
            Flag.bool("learner", "indicates if the new member is raft learner"),
            Flag.text(URLS, "", "comma separated peer URLs for the new member.")),
        (arguments, session) -> {
          String name = name(arguments);
          List<String> urls = PeerUrlArgument.of(arguments.text(URLS));
          session.print(
              session.client().cluster().add(urls, arguments.is("learner")),
              added -> added(name, arguments.text(URLS), added, session.console()));
        });
  }

  private static String name(Arguments arguments) {
    if (arguments.size() == 0) {
      throw new Failure(Failure.BAD_ARGS, "member name not provided");
    }
    if (arguments.size() > 1) {
      StringBuilder complaint = new StringBuilder("too many arguments");
      for (String argument : arguments.positional()) {
        if (argument.toLowerCase(Locale.ROOT).startsWith("http")) {
          complaint.append(", did you mean --peer-urls=").append(argument);
        }
      }
      throw new Failure(Failure.BAD_ARGS, complaint.toString());
    }
    return arguments.at(0);
  }

  private static void added(String name, String urls, MemberAddResponse response, Console console) {
    List<String> cluster = new ArrayList<>();
    for (ClusterMember member : response.members()) {
      String shown = member.id() == response.member().id() ? name : member.name();
      member.peerUrls().forEach(url -> cluster.add(shown + "=" + url));
    }
    String how = response.member().isLearner() ? "added as learner to" : "added to";
    console.line(change(response.member().id(), how, response.header()));
    console.line("");
    console.line("ETCD_NAME=" + GoText.quote(name));
    console.line("ETCD_INITIAL_CLUSTER=" + GoText.quote(String.join(",", cluster)));
    console.line("ETCD_INITIAL_ADVERTISE_PEER_URLS=" + GoText.quote(urls));
    console.line("ETCD_INITIAL_CLUSTER_STATE=\"existing\"");
  }

  /// `member list`.
  public static CtlCommand list() {
    return new CtlCommand(
        "member list",
        "",
        """
        Lists all members in the cluster

        The simple format prints a line per member: ID, Status, Name, Peer Addrs, Client Addrs, Is Learner.""",
        List.of(Flag.text("consistency", "l", "Linearizable(l) or Serializable(s)")),
        (arguments, session) -> {
          boolean serializable = Parse.serializable(arguments);
          var call = session.client().cluster().members(serializable);
          session.printer().members(session.await(Answer.of(call)));
        });
  }

  /// `member promote`.
  public static CtlCommand promote() {
    return new CtlCommand(
        "member promote",
        "<memberID>",
        "Promotes a non-voting member in the cluster",
        (arguments, session) -> {
          long id = id(arguments);
          print(id, "promoted in", session.client().cluster().promote(id), session);
        });
  }

  /// `member remove`.
  public static CtlCommand remove() {
    return new CtlCommand(
        "member remove",
        "<memberID>",
        "Removes a member from the cluster",
        (arguments, session) -> {
          long id = id(arguments);
          print(id, "removed from", session.client().cluster().remove(id), session);
        });
  }

  /// `member update`.
  public static CtlCommand update() {
    return new CtlCommand(
        "member update",
        "<memberID> [options]",
        "Updates a member in the cluster",
        List.of(Flag.text(URLS, "", "comma separated peer URLs for the updated member.")),
        (arguments, session) -> {
          long id = id(arguments);
          List<String> urls = PeerUrlArgument.of(arguments.text(URLS));
          print(id, "updated in", session.client().cluster().update(id, urls), session);
        });
  }

  private static long id(Arguments arguments) {
    Parse.count(arguments, 1, "member ID is not provided");
    try {
      return GoText.parseUnsigned(arguments.at(0), 16);
    } catch (IllegalArgumentException e) {
      throw new Failure(
          Failure.BAD_ARGS, "bad member ID arg (" + e.getMessage() + "), expecting ID in Hex");
    }
  }

  private static void print(
      long id, String what, CompletableFuture<MemberListResponse> call, Session session) {
    session.print(call, response -> session.console().line(change(id, what, response.header())));
  }

  private static String change(long id, String what, ResponseHeader header) {
    return "Member %16x %s cluster %16x".formatted(id, what, header.clusterId());
  }
}
