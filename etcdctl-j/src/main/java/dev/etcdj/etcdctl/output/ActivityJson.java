package dev.etcdj.etcdctl.output;

import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.etcdctl.top.ClusterActivity;
import dev.etcdj.etcdctl.top.ClusterActivity.MemberActivity;
import dev.etcdj.etcdctl.top.ClusterReading.PrefixRate;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// A view of `top` for programs. What is not known is left out; a zero is a zero.
/// Times are seconds, sizes bytes, `requests` messages and `writes` changes per second.
final class ActivityJson {
  private ActivityJson() {}

  static GoJson of(ClusterActivity activity) {
    GoJson json = new GoJson().begin();
    json.name("time").value(activity.time().toString());
    json.name("seconds").value(activity.seconds());
    json.unsigned("leader", activity.leader());
    json.name("raft_term").unsignedValue(activity.term());
    json.name("revision").value(activity.revision());
    json.name("members").beginArray();
    activity.members().forEach(member -> member(json, member));
    json.endArray().name("prefixes").beginArray();
    for (PrefixRate hot : activity.hottest()) {
      json.begin().name("prefix").value(hot.prefix().toStringUtf8());
      json.name("writes").value(hot.writesPerSecond()).end();
    }
    return json.endArray().end();
  }

  private static void member(GoJson json, MemberActivity member) {
    json.begin();
    json.name("id").unsignedValue(member.reading().member().id());
    json.string("name", member.reading().member().name());
    json.string("endpoint", member.reading().endpoint());
    json.name("health").value(member.health().name().toLowerCase(Locale.ROOT));
    json.string("problem", member.problem());
    json.name("learner").value(member.reading().member().isLearner());
    StatusResponse status = member.reading().status();
    if (status != null) {
      json.name("raft_term").unsignedValue(status.position().raftTerm());
      json.name("applied_index").unsignedValue(status.position().appliedIndex());
      json.name("db_size").value(status.size().db());
      json.name("db_size_in_use").value(status.size().dbInUse());
    }
    known(json, "lag", member.lag());
    known(json, "watchers", member.watchers());
    known(json, "watch_streams", member.streams());
    json.name("latencies").begin();
    member
        .latencies()
        .forEach(
            (stage, latency) -> {
              json.name(stage.name().toLowerCase(Locale.ROOT)).begin();
              json.name("p50").value(latency.median());
              json.name("p99").value(latency.p99()).end();
            });
    json.end().name("requests").begin();
    member.requests().forEach((kind, rate) -> json.name(kind).value(rate));
    json.end().end();
  }

  private static void known(GoJson json, String name, @Nullable Long value) {
    if (value != null) {
      json.name(name).value(value);
    }
  }
}
