package dev.etcdj.server.cluster.corruption;

import dev.etcdj.core.consensus.propose.Proposer;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import java.util.function.LongConsumer;

/// Raises CORRUPT for the member that it is given, or for the whole cluster when that is 0. It is
/// not told whether that came through: whoever still finds a difference raises it again.
public record CorruptAlarm(Proposer proposer) implements LongConsumer {
  @Override
  public void accept(long memberId) {
    AlarmRequest corrupt =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
            .setMemberID(memberId)
            .setAlarm(AlarmType.CORRUPT)
            .build();
    var _ = proposer.propose(InternalRaftRequest.ALARM_FIELD_NUMBER, corrupt, _ -> {});
  }
}
