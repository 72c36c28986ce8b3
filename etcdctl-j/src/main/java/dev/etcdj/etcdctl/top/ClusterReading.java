package dev.etcdj.etcdctl.top;

import com.google.protobuf.ByteString;
import dev.etcdj.client.cluster.ClusterMember;
import dev.etcdj.client.maintenance.StatusResponse;
import dev.etcdj.etcdctl.inspect.MetricsPage;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// What all members said when they were asked at the same time.
///
/// @param nanos of a clock that only goes forward
/// @param hottest the prefixes with the most writes, the hottest first
public record ClusterReading(
    Instant time, long nanos, List<MemberReading> members, List<PrefixRate> hottest) {

  /// How often the keys that begin with `prefix` are written.
  public record PrefixRate(ByteString prefix, double writesPerSecond) {}

  /// What one member said.
  ///
  /// @param endpoint where it was asked; empty: nowhere, as it has never started
  /// @param status null: it did not answer
  /// @param metrics empty when there were none
  /// @param problem why something is missing; empty: nothing is
  /// @param isReplica whether it runs with `--replica`, or did when it last responded
  public record MemberReading(
      ClusterMember member,
      String endpoint,
      @Nullable StatusResponse status,
      MetricsPage metrics,
      String problem,
      boolean isReplica) {
    MemberReading asReplica() {
      return new MemberReading(member, endpoint, status, metrics, problem, true);
    }
  }

  /// The metrics that the member had then; null: it was not there.
  @Nullable MetricsPage metrics(long id) {
    return members.stream()
        .filter(reading -> reading.member().id() == id)
        .map(MemberReading::metrics)
        .findFirst()
        .orElse(null);
  }
}
