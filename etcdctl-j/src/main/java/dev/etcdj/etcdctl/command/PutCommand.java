package dev.etcdj.etcdctl.command;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.PutRequest;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdctl.flags.Flag;
import dev.etcdj.etcdctl.output.Answer;
import dev.etcdj.etcdctl.output.Printer;
import dev.etcdj.etcdctl.text.RawText;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// `put`: sets a key.
public final class PutCommand {
  private PutCommand() {}

  public static CtlCommand command() {
    return new CtlCommand(
        "put",
        "[options] <key> <value> (<value> can also be given from stdin)",
        """
        Puts the given key into the store

        Without a value argument, the value is read from standard input, byte for byte. If the value
        begins with a dash, put "--" before it.""",
        List.of(
            Flag.bool("ignore-lease", "updates the key using its current lease"),
            Flag.bool("ignore-value", "updates the key using its current value"),
            Flag.text("lease", "0", "lease ID (in hexadecimal) to attach to the key"),
            Flag.bool("prev-kv", "return the previous key-value pair before modification")),
        PutCommand::run);
  }

  private static void run(Arguments arguments, Session session) {
    PutRequest request = request(arguments, session.console());
    var call = session.client().kv().put(request);
    session.printer().operation(session.await(Answer.of(call)), Printer.View.PAIR);
  }

  /// The request that the arguments stand for.
  ///
  /// @param console where a missing value is read from
  /// @throws Failure when they make no sense
  static PutRequest request(Arguments arguments, @Nullable Console console) {
    if (arguments.size() == 0) {
      throw new Failure(
          Failure.BAD_ARGS, "put command needs 1 argument and input from stdin or 2 arguments");
    }
    long lease = Parse.leaseId(arguments.text("lease"), "bad lease ID (%s), expecting ID in Hex");
    boolean ignoreValue = arguments.is("ignore-value");
    if (ignoreValue && arguments.size() > 1) {
      throw new Failure(
          Failure.BAD_ARGS, "put command needs only 1 argument when 'ignore-value' is set");
    }
    return new PutRequest(
        RawText.bytes(arguments.at(0)),
        ignoreValue ? ByteString.EMPTY : value(arguments, console),
        lease,
        arguments.is("prev-kv"),
        ignoreValue,
        arguments.is("ignore-lease"));
  }

  private static ByteString value(Arguments arguments, @Nullable Console console) {
    if (arguments.size() > 1) {
      return RawText.bytes(arguments.at(1));
    }
    ByteString read = ByteString.EMPTY;
    if (console != null) {
      try {
        read = ByteString.readFrom(console.in());
      } catch (IOException e) {
        throw new Failure(Failure.BAD_ARGS, String.valueOf(e.getMessage()));
      }
    }
    if (read.isEmpty()) {
      throw new Failure(
          Failure.BAD_ARGS, "put command needs 1 argument and input from stdin or 2 arguments");
    }
    return read;
  }
}
