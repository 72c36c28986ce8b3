package dev.etcdj.etcdctl.command;

import dev.etcdj.client.transport.CallSettings;
import dev.etcdj.client.watch.Event;
import dev.etcdj.client.watch.Watch;
import dev.etcdj.client.watch.WatchRequest;
import dev.etcdj.client.watch.WatchResponse;
import dev.etcdj.client.watch.Watcher;
import dev.etcdj.etcdctl.console.Console;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.output.DecodedPrinter;
import dev.etcdj.etcdctl.output.Printer;
import dev.etcdj.etcdctl.text.ErrorText;
import dev.etcdj.etcdctl.text.GoText;
import dev.etcdj.proto.status.RpcError;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/// Prints one watch, and runs the program for each of its events.
final class WatchPrinter {
  private final Watcher watcher;
  private final Session session;
  private final List<String> program;
  private final Printer printer;

  private WatchPrinter(Watcher watcher, Session session, List<String> program, Printer printer) {
    this.watcher = watcher;
    this.session = session;
    this.program = program;
    this.printer = printer;
  }

  /// A member without a leader would accept the watch and never have anything to tell.
  static WatchPrinter start(
      WatchRequest request, Session session, List<String> program, boolean decodes) {
    Printer printer =
        decodes
            ? new DecodedPrinter(session.console(), session.globals().arguments())
            : session.printer();
    Watch watch = session.client().watch().with(new CallSettings(null, true));
    return new WatchPrinter(watch.start(request), session, program, printer);
  }

  Watcher watcher() {
    return watcher;
  }

  /// Prints until the watch ends.
  ///
  /// @return 0, or the exit code when the program failed
  int untilEnd() {
    while (true) {
      WatchResponse response = Session.get(watcher.next());
      int exit = handle(response);
      if (exit != 0 || response.last()) {
        watcher.close();
        return exit;
      }
    }
  }

  private int handle(WatchResponse response) {
    Console console = session.console();
    synchronized (console) { // watches of one session share its output
      printer.watch(response);
      console.flush();
      String reason =
          switch (response) {
            case WatchResponse.Compacted _ -> RpcError.COMPACTED.text();
            case WatchResponse.Refused refused -> refused.reason();
            case WatchResponse.Failed failed -> ErrorText.of(failed.error());
            case WatchResponse.Events _, WatchResponse.Progress _, WatchResponse.Closed _ -> "";
          };
      if (!reason.isEmpty()) {
        console.errorLine("watch was canceled (" + reason + ")");
      }
      if (!program.isEmpty() && response instanceof WatchResponse.Events events) {
        for (Event event : events.events()) {
          int exit = execute(event, events.header().revision());
          if (exit != 0) {
            return exit;
          }
        }
      }
      return 0;
    }
  }

  private int execute(Event event, long revision) {
    ProcessBuilder builder =
        ChildProcess.builder(
            program,
            Map.of(
                "ETCD_WATCH_REVISION", Long.toString(revision),
                "ETCD_WATCH_EVENT_TYPE", GoText.quote(event.type().name()),
                "ETCD_WATCH_KEY", GoText.quote(event.kv().key()),
                "ETCD_WATCH_VALUE", GoText.quote(event.kv().value())));
    String problem;
    try {
      int status = builder.start().waitFor();
      if (status == 0) {
        return 0;
      }
      problem = "exit status " + status;
    } catch (IOException e) {
      problem = ChildProcess.startError(program.getFirst(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      problem = "interrupted";
    }
    session.console().errorLine("command " + GoText.quote(program) + " error (" + problem + ")");
    return Failure.ERROR;
  }
}
