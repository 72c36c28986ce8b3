package dev.etcdj.etcdutl.command.store;

import com.google.gson.JsonObject;
import dev.etcdj.etcdctl.console.Failure;
import dev.etcdj.etcdctl.du.DuCommand;
import dev.etcdj.etcdctl.du.UsageReport;
import dev.etcdj.etcdctl.flags.Arguments;
import dev.etcdj.etcdutl.command.CommandContext;
import dev.etcdj.etcdutl.command.OfflineCommand;
import dev.etcdj.etcdutl.offline.OfflineException;
import dev.etcdj.etcdutl.offline.OfflineUsage;
import dev.etcdj.mvcc.StoreUsage;
import dev.etcdj.proto.etcdjpb.UsageRequest;
import dev.etcdj.proto.etcdjpb.UsageResponse;
import java.nio.file.Path;
import java.util.List;

/// `du`: prints the keys and bytes of a store by prefix, in the forms of `etcdctl-j du`.
public final class OfflineDuCommand {
  public static final OfflineCommand COMMAND =
      OfflineCommand.of(
              "du",
              "<snapshot file or data dir> [prefix] [flags]",
              "Shows the keys and bytes by prefix in a snapshot file or a stopped member",
              OfflineDuCommand::run)
          .with(DuCommand.LISTING_FLAGS);

  private OfflineDuCommand() {}

  private static void run(Arguments line, CommandContext context) throws OfflineException {
    boolean isJson = context.isJson();
    Failure.require(
        line.size() == 1 || line.size() == 2,
        "du requires a snapshot file or a data directory, and at most one prefix");
    UsageRequest request = DuCommand.request(line, line.size() == 2 ? line.at(1) : "");
    StoreUsage store = OfflineUsage.of(Path.of(line.at(0)), context.timeoutNanos);
    UsageResponse.Builder usage = store.list(request).toBuilder();
    usage.getHeaderBuilder().setRevision(store.revision());
    UsageReport report = new UsageReport("", request, usage.build(), false, true, List.of());
    if (isJson) {
      JsonObject json = report.json();
      // These fields tell how a running member was read.
      json.keySet().removeAll(List.of("member", "source", "complete", "notes"));
      context.out.print(json + "\n");
    } else {
      report.lines().forEach(text -> context.out.print(text + "\n"));
    }
  }
}
