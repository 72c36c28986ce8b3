package dev.etcdj.etcdctl.doctor;

import com.google.protobuf.ByteString;
import dev.etcdj.etcdctl.doctor.MemberCheckup.Detail;
import dev.etcdj.etcdctl.text.RawText;
import dev.etcdj.proto.text.ShellWords;
import java.util.List;

/// Chooses the form of a finding's next command that works in the cluster's present state.
final class NextSteps {
  /// The default of five seconds is too short for work on a large store.
  private static final String LONG_TIMEOUT = "10m";

  private final CommandLines caller;
  private final CommandLines commands;
  private final boolean commits;

  /// @param needsRoot whether a member has denied the caller something
  NextSteps(CommandLines caller, List<MemberCheckup> members, boolean needsRoot) {
    List<MemberCheckup> working =
        members.stream().filter(one -> one.last().hasLeader() && !one.isStuck()).toList();
    List<MemberCheckup> voters = working.stream().filter(one -> !one.isLearner()).toList();
    CommandLines user = needsRoot ? caller.asRoot() : caller;
    this.caller = caller;
    // A client also sends requests to an endpoint that has no leader.
    this.commands = voters.isEmpty() || voters.size() == members.size() ? user : user.at(voters);
    this.commits = !working.isEmpty();
  }

  /// For a remedy that no command can apply. `doctor` works in every state.
  String after(String remedy) {
    return commented(caller.doctor(), "after " + remedy);
  }

  String doctorAt(List<MemberCheckup> members, String flags, String comment) {
    return commented(caller.at(members).ctl("doctor" + flags), comment);
  }

  /// For a command that needs no leader, except to log in.
  String read(String words, String comment) {
    return ifPossible(commands.logsIn(), commands.ctl(words), comment);
  }

  /// For a command that goes through the Raft log.
  String change(String words, String comment) {
    return ifPossible(true, commands.ctl(words), comment);
  }

  /// For a command that these members must serve themselves, and that may take long.
  String on(List<MemberCheckup> members, String words, String comment) {
    return ifPossible(commands.logsIn(), patient().at(members).ctl(words), comment);
  }

  /// For `top --by` and `slow`. A member that has no such reports gets the plain `top`.
  String ranking(MemberCheckup member, String words, String comment) {
    return member.has(Detail.DESCRIPTION) ? read(words, comment) : top(comment);
  }

  String top(String comment) {
    return read("top --count 3", comment);
  }

  /// etcd reads the keys for this, so it may need a leader.
  String du(ByteString prefix, String comment) {
    if (prefix.isEmpty()) {
      return change("du", comment);
    }
    return change(
        (prefix.byteAt(0) == '-' ? "du -- " : "du ") + ShellWords.quote(RawText.decode(prefix)),
        comment);
  }

  /// @param toDefragment the members on which a compaction alone frees no quota
  String compaction(long revision, List<MemberCheckup> toDefragment, String comment) {
    String defrag = toDefragment.isEmpty() ? "" : " && " + on(toDefragment, "defrag", "");
    return ifPossible(
        true,
        patient().ctl("compaction --physical " + revision) + defrag,
        "discards all history" + comment);
  }

  /// Returns the end of a comment that names the command to run once the remedy is applied.
  String thenRun(String words) {
    return "; then run: " + commands.ctl(words);
  }

  private CommandLines patient() {
    return commands.with("command-timeout", LONG_TIMEOUT);
  }

  private String ifPossible(boolean needsQuorum, String command, String comment) {
    return needsQuorum && !commits
        ? after("the cluster commits again; the members' logs say what prevents that")
        : commented(command, comment);
  }

  private static String commented(String command, String comment) {
    return comment.isEmpty() ? command : command + "  # " + comment;
  }
}
