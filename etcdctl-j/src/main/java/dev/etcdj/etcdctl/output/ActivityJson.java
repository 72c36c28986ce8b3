package dev.etcdj.etcdctl.output;

import static dev.etcdj.etcdctl.output.GoJson.unsigned;

import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.etcdctl.output.GoJson.Struct;
import dev.etcdj.etcdctl.top.ClusterActivity;
import dev.etcdj.etcdctl.top.ClusterActivity.Latency;
import dev.etcdj.etcdctl.top.ClusterActivity.MemberActivity;
import dev.etcdj.etcdctl.top.ClusterReading.PrefixRate;
import dev.etcdj.proto.text.SafeText;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// A view of `top` for programs. What is not known is left out; a zero is a zero.
/// Times are seconds, sizes bytes, `requests` messages and `writes` changes per second.
final class ActivityJson {
  private ActivityJson() {}

  static Struct of(ClusterActivity activity) {
    return json -> {
      json.field("time", activity.time().toString());
      json.field("seconds", activity.seconds());
      json.optional("leader", unsigned(activity.leader()));
      json.field("raft_term", unsigned(activity.term()));
      json.field("revision", activity.revision());
      json.field("members", activity.members().stream().map(ActivityJson::member).toList());
      json.field("prefixes", activity.hottest().stream().map(ActivityJson::prefix).toList());
    };
  }

  private static Struct prefix(PrefixRate hot) {
    return json -> {
      json.field("prefix", SafeText.of(hot.prefix()));
      json.field("writes", hot.writesPerSecond());
    };
  }

  private static Struct member(MemberActivity member) {
    return json -> {
      json.field("id", unsigned(member.reading().member().id()));
      json.optional("name", SafeText.of(member.reading().member().name()));
      json.optional("endpoint", SafeText.of(member.reading().endpoint()));
      json.field("health", member.health().name().toLowerCase(Locale.ROOT));
      json.optional("problem", member.problem());
      json.field("learner", member.reading().member().isLearner());
      StatusResponse status = member.reading().status();
      if (status != null) {
        json.field("raft_term", unsigned(status.position().raftTerm()));
        json.field("applied_index", unsigned(status.position().appliedIndex()));
        json.field("db_size", status.size().db());
        json.field("db_size_in_use", status.size().dbInUse());
      }
      known(json, "lag", member.lag());
      known(json, "watchers", member.watchers());
      known(json, "watch_streams", member.streams());
      json.field(
          "latencies",
          (Struct)
              all ->
                  member
                      .latencies()
                      .forEach(
                          (stage, latency) ->
                              all.field(stage.name().toLowerCase(Locale.ROOT), latency(latency))));
      json.field("requests", (Struct) all -> member.requests().forEach(all::field));
    };
  }

  private static Struct latency(Latency latency) {
    return json -> {
      json.field("p50", latency.median());
      json.field("p99", latency.p99());
    };
  }

  private static void known(GoJson json, String name, @Nullable Long value) {
    if (value != null) {
      json.field(name, value);
    }
  }
}
