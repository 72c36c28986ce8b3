package dev.etcdj.etcdctl.command;

import dev.etcdj.client.concurrency.LeaseSession;
import dev.etcdj.client.concurrency.Mutex;
import dev.etcdj.client.concurrency.Ownership;
import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.output.Answer;
import dev.etcdj.etcdctl.output.Printer;
import dev.etcdj.etcdctl.text.RawText;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// `lock`: has a lock while a program runs, or until it is interrupted.
public final class LockCommand {
  private LockCommand() {}

  public static CtlCommand command() {
    return new CtlCommand(
        "lock",
        "<lockname> [exec-command arg1 arg2 ...]",
        "Acquires a named lock",
        List.of(new Flag("ttl", (char) 0, Flag.Kind.INT, "10", "timeout for session")),
        LockCommand::run);
  }

  private static void run(Arguments arguments, Session session) {
    if (arguments.size() == 0) {
      throw new Failure(
          Failure.BAD_ARGS, "lock takes a lock name argument and an optional command to execute");
    }
    List<String> program = arguments.positional().subList(1, arguments.size());
    CompletableFuture<Void> interrupted = session.console().interruption().expect();
    LeaseSession lease = session.await(session.client().session(arguments.number("ttl")));
    try {
      Mutex mutex = new Mutex(lease, RawText.bytes(arguments.at(0)));
      Ownership lock = Turn.await(mutex.lock(), interrupted, session);
      if (!program.isEmpty()) {
        execute(program, lock);
        return;
      }
      Answer<GetResponse> held = session.await(Answer.of(session.client().kv().get(lock.key())));
      if (held.response().kvs().isEmpty()) {
        throw new Failure(Failure.ERROR, "lock lost on init");
      }
      session.printer().operation(held, Printer.View.PAIR);
      Turn.last(interrupted, lease, "session expired", session);
    } finally {
      Turn.end(lease);
    }
  }

  private static void execute(List<String> program, Ownership lock) {
    ProcessBuilder builder =
        ChildProcess.builder(
            program,
            Map.of(
                "ETCD_LOCK_KEY", RawText.decode(lock.key()),
                "ETCD_LOCK_REV", Long.toString(lock.header().revision())));
    builder.redirectInput(ProcessBuilder.Redirect.PIPE);
    try {
      Process process = builder.start();
      process.getOutputStream().close();
      int status = process.waitFor();
      if (status != 0) {
        throw new Failure(status, "exit status " + status);
      }
    } catch (IOException e) {
      throw new Failure(Failure.ERROR, ChildProcess.startError(program.getFirst(), e));
    } catch (InterruptedException e) {
      throw Failure.interrupted();
    }
  }
}
