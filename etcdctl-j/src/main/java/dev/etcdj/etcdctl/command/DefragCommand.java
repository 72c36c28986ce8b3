package dev.etcdj.etcdctl.command;

import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.text.ErrorText;
import dev.etcdj.etcdctl.text.GoDuration;
import dev.etcdj.proto.status.EtcdException;
import java.time.Duration;
import java.util.List;

/// `defrag`: frees space on the members' disks, one member after the other, since each is busy
/// meanwhile.
public final class DefragCommand {
  private DefragCommand() {}

  public static CtlCommand command() {
    return new CtlCommand(
        "defrag",
        "",
        "Defragments the storage of the etcd members with given endpoints",
        List.of(Endpoints.CLUSTER),
        DefragCommand::run);
  }

  private static void run(Arguments arguments, Session session) {
    int exit = 0;
    for (String endpoint : Endpoints.of(arguments, session)) {
      if (!defragment(endpoint, session)) {
        exit = Failure.ERROR;
      }
    }
    Failure.exitUnlessZero(exit);
  }

  /// Defragments one member, and tells how it went.
  static boolean defragment(String endpoint, Session session) {
    long start = System.nanoTime();
    String problem = "";
    try {
      Session.get(session.client().maintenance().defragment(endpoint));
    } catch (EtcdException e) {
      problem = ErrorText.of(e);
      session.explain(endpoint, problem);
    }
    String took = GoDuration.format(Duration.ofNanos(System.nanoTime() - start));
    String member = " etcd member[" + endpoint + "]. took " + took;
    if (problem.isEmpty()) {
      session.console().line("Finished defragmenting" + member);
    } else {
      session.console().errorLine("Failed to defragment" + member + ". (" + problem + ")");
    }
    return problem.isEmpty();
  }
}
