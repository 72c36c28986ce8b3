package dev.etcdj.etcdctl.command;

import com.google.protobuf.ByteString;
import dev.etcdj.client.Client;
import dev.etcdj.client.concurrency.Election;
import dev.etcdj.client.concurrency.LeaderWatch;
import dev.etcdj.client.concurrency.LeaseSession;
import dev.etcdj.client.concurrency.Ownership;
import dev.etcdj.client.kv.GetResponse;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.output.Answer;
import dev.etcdj.etcdctl.output.Printer;
import dev.etcdj.etcdctl.text.RawText;
import dev.etcdj.proto.status.EtcdException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// `elect`: leads until it is interrupted, or prints who leads.
public final class ElectCommand {
  private static final long TTL_SECONDS = 60;

  private ElectCommand() {}

  public static CtlCommand command() {
    return new CtlCommand(
        "elect",
        "<election-name> [proposal]",
        "Observes and participates in leader election",
        List.of(Flag.bool("listen", "observation mode").withLetter('l')),
        ElectCommand::run);
  }

  private static void run(Arguments arguments, Session session) {
    if (arguments.size() != 1 && arguments.size() != 2) {
      throw new Failure(
          Failure.BAD_ARGS,
          "elect takes one election name argument and an optional proposal argument");
    }
    boolean listen = arguments.is("listen");
    if (listen == (arguments.size() == 2)) {
      throw new Failure(
          Failure.BAD_ARGS,
          listen ? "proposal given but -l is set" : "no proposal argument but -l not set");
    }
    CompletableFuture<Void> interrupted = session.console().interruption().expect();
    if (listen) {
      observe(arguments.at(0), interrupted, session);
    } else {
      campaign(arguments, interrupted, session);
    }
  }

  private static void campaign(
      Arguments arguments, CompletableFuture<Void> interrupted, Session session) {
    LeaseSession lease = session.await(session.client().session(TTL_SECONDS));
    try {
      Election election = new Election(lease, RawText.bytes(arguments.at(0)));
      ByteString value = RawText.bytes(arguments.at(1));
      Ownership leadership = Turn.await(election.campaign(value), interrupted, session);
      var read = Answer.of(session.client().kv().get(leadership.key()));
      session.printer().operation(session.await(read), Printer.View.PAIR);
      Turn.last(interrupted, lease, "elect: session expired", session);
    } finally {
      Turn.end(lease);
    }
  }

  private static void observe(
      String election, CompletableFuture<Void> interrupted, Session session) {
    Client client = session.client();
    try (LeaderWatch leaders =
        new LeaderWatch(client.kv(), client.watch(), RawText.bytes(election))) {
      while (true) {
        CompletableFuture<GetResponse> next = leaders.next();
        Session.get(CompletableFuture.anyOf(next, interrupted));
        if (!next.isDone()) {
          return;
        }
        session.printer().operation(new Answer<>(Session.get(next)), Printer.View.PAIR);
        session.console().flush();
      }
    } catch (EtcdException e) {
      throw new Failure(Failure.ERROR, "elect: observer lost");
    }
  }
}
