package dev.etcdj.etcdctl.command;

import dev.etcdj.client.kv.Compare;
import dev.etcdj.client.kv.Op;
import dev.etcdj.client.kv.TxnRequest;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.console.LineReader;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.output.Answer;
import dev.etcdj.etcdctl.output.Printer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/// `txn`: reads a transaction from standard input: conditions, what to do when they hold, what to
/// do when they do not; each block ends with an empty line.
public final class TxnCommand {
  private TxnCommand() {}

  public static CtlCommand command() {
    return new CtlCommand(
        "txn",
        "[options]",
        """
        Txn processes all the requests in one transaction

        It reads three blocks from standard input, each followed by an empty line: the comparisons,
        the requests to run if all of them succeed, and the requests to run otherwise.

          mod("key1") > "0"

          put key1 "overwrote-key1"

          put key1 "created-key1"
          put key2 "some extra key"
        """,
        List.of(Flag.bool("interactive", "Input transaction in interactive mode").withLetter('i')),
        TxnCommand::run);
  }

  private static void run(Arguments arguments, Session session) {
    if (arguments.size() != 0) {
      throw new Failure(Failure.BAD_ARGS, "txn command does not accept argument");
    }
    boolean interactive = arguments.is("interactive");
    var _ = session.client(); // A password precedes the transaction on standard input.
    LineReader lines = new LineReader(session.console().in());
    prompt("compares:", interactive, session);
    List<Compare> compares = block(lines, TxnText::compare);
    prompt("success requests (get, put, del):", interactive, session);
    List<Op> success = ops(lines, session);
    prompt("failure requests (get, put, del):", interactive, session);
    List<Op> failure = ops(lines, session);
    TxnRequest request = new TxnRequest(compares, success, failure);
    var call = session.client().kv().txn(request);
    session.printer().operation(session.await(Answer.of(call)), Printer.View.PAIR);
  }

  private static List<Op> ops(LineReader lines, Session session) {
    return block(lines, line -> TxnText.op(line, session.console()));
  }

  private static <T> List<T> block(LineReader lines, Function<String, T> parser) {
    List<T> block = new ArrayList<>();
    while (true) {
      String line = lines.next();
      if (line == null) {
        throw new Failure(Failure.INVALID_INPUT, "EOF");
      }
      String stripped = line.strip();
      if (stripped.isEmpty()) {
        return block;
      }
      block.add(parser.apply(stripped));
    }
  }

  private static void prompt(String text, boolean interactive, Session session) {
    if (interactive) {
      session.console().line(text);
      session.console().flush();
    }
  }
}
