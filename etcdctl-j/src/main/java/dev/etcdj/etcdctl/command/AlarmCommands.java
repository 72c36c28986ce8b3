package dev.etcdj.etcdctl.command;

import dev.etcdj.client.maintenance.Alarm;
import dev.etcdj.client.maintenance.AlarmResponse;
import dev.etcdj.client.maintenance.Maintenance;
import dev.etcdj.client.transport.ResponseHeader;
import dev.etcdj.etcdctl.output.Answer;
import java.util.ArrayList;
import java.util.List;

/// `alarm`: what is wrong in the cluster, such as a full store.
public final class AlarmCommands {
  private AlarmCommands() {}

  /// `alarm disarm`. It tells which alarms it has ended.
  public static CtlCommand disarm() {
    return new CtlCommand(
        "alarm disarm",
        "",
        "Disarms all alarms",
        (arguments, session) -> {
          Parse.count(arguments, 0, "alarm disarm command accepts no arguments");
          Maintenance maintenance = session.client().maintenance();
          List<Alarm> ended = new ArrayList<>();
          // etcdctl joins the responses to one without a header.
          var joined = dev.etcdj.proto.etcdserverpb.AlarmResponse.newBuilder();
          for (Alarm alarm : session.await(maintenance.alarms()).alarms()) {
            Answer<AlarmResponse> answer = session.await(Answer.of(maintenance.disarm(alarm)));
            ended.addAll(answer.response().alarms());
            joined.mergeFrom(answer.received()).clearHeader();
          }
          var all = new Answer<>(new AlarmResponse(ResponseHeader.NONE, ended), joined.build());
          session.printer().print(all, response -> print(response, session));
        });
  }

  /// `alarm list`.
  public static CtlCommand list() {
    return new CtlCommand(
        "alarm list",
        "",
        "Lists all alarms",
        (arguments, session) -> {
          Parse.count(arguments, 0, "alarm list command accepts no arguments");
          session.print(session.client().maintenance().alarms(), all -> print(all, session));
        });
  }

  private static void print(AlarmResponse response, Session session) {
    for (Alarm alarm : response.alarms()) {
      session
          .console()
          .line("memberID:" + Long.toUnsignedString(alarm.memberId()) + " alarm:" + alarm.type());
    }
  }
}
