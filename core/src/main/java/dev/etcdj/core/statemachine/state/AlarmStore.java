package dev.etcdj.core.statemachine.state;

import com.google.common.collect.ImmutableListMultimap;
import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Multimaps;
import dev.etcdj.mvcc.backend.Bucket;
import dev.etcdj.mvcc.backend.ReadView;
import dev.etcdj.mvcc.backend.WriteBatch;
import dev.etcdj.mvcc.schema.RowKeys;
import dev.etcdj.proto.etcdserverpb.AlarmMember;
import dev.etcdj.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.etcdj.proto.etcdserverpb.AlarmType;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/// The active alarms. An alarm is a pair of a member ID and an alarm type. Alarms are replicated
/// through Raft and stored in the backend (MAINT-25). The apply loop changes them, and any thread
/// may read them.
public final class AlarmStore implements StatePart {
  private static final byte[] NO_VALUE = new byte[0];

  // The apply loop replaces the whole set on each change. The threads that serve requests read it.
  private volatile ImmutableSet<AlarmMember> active = ImmutableSet.of();

  /// `active` by the number of the type, so that listings share their result. Only the apply loop
  /// uses it.
  private ImmutableListMultimap<Integer, AlarmMember> byKind = ImmutableListMultimap.of();

  // Whether `active` contains an alarm of each type. These flags are cached, because the apply loop
  // and every put request check them.
  private volatile boolean noSpace;
  private volatile boolean corrupt;

  /// Loads the stored alarms, at startup and after a snapshot is installed (KV-126).
  @Override
  public void load(ReadView view) {
    Set<AlarmMember> loaded = new LinkedHashSet<>();
    view.scan(
        Bucket.ALARM,
        NO_VALUE,
        null,
        (key, _) -> {
          loaded.add(RowKeys.alarm(key));
          return true;
        });
    set(loaded);
  }

  private void set(Set<AlarmMember> alarms) {
    noSpace = alarms.stream().anyMatch(alarm -> alarm.getAlarm() == AlarmType.NOSPACE);
    corrupt = alarms.stream().anyMatch(alarm -> alarm.getAlarm() == AlarmType.CORRUPT);
    byKind = Multimaps.index(alarms, AlarmMember::getAlarmValue);
    active = ImmutableSet.copyOf(alarms);
  }

  /// Whether any member has a NOSPACE alarm.
  public boolean noSpace() {
    return noSpace;
  }

  /// Whether any member has a CORRUPT alarm.
  public boolean corrupt() {
    return corrupt;
  }

  public boolean isActive(long memberId, AlarmType kind) {
    return active.contains(AlarmMember.newBuilder().setMemberID(memberId).setAlarm(kind).build());
  }

  /// Returns all active alarms.
  public List<AlarmMember> all() {
    return active.asList();
  }

  /// Lists, activates or deactivates alarms (MAINT-27..29, MAINT-33). Runs on the apply loop.
  ///
  /// @param action the protobuf number of an `AlarmAction`. An unknown number does nothing; the
  ///     Maintenance service refuses such a request before proposing it.
  /// @return the alarms that were listed, activated or deactivated
  public List<AlarmMember> apply(int action, long memberId, int kind, WriteBatch batch) {
    AlarmMember alarm = AlarmMember.newBuilder().setMemberID(memberId).setAlarmValue(kind).build();
    return switch (AlarmAction.forNumber(action)) {
      case GET -> kind == AlarmType.NONE_VALUE ? all() : byKind.get(kind);
      case ACTIVATE -> activate(alarm, batch);
      case DEACTIVATE -> deactivate(alarm, batch);
      case null, default -> List.of();
    };
  }

  private List<AlarmMember> activate(AlarmMember alarm, WriteBatch batch) {
    if (alarm.getAlarm() == AlarmType.NONE) {
      return List.of();
    }
    if (!active.contains(alarm)) {
      Set<AlarmMember> updated = new LinkedHashSet<>(active);
      updated.add(alarm);
      batch.put(Bucket.ALARM, RowKeys.alarm(alarm), NO_VALUE);
      set(updated);
    }
    return List.of(alarm);
  }

  private List<AlarmMember> deactivate(AlarmMember alarm, WriteBatch batch) {
    if (!active.contains(alarm)) {
      return List.of();
    }
    Set<AlarmMember> updated = new LinkedHashSet<>(active);
    updated.remove(alarm);
    batch.delete(Bucket.ALARM, RowKeys.alarm(alarm));
    set(updated);
    return List.of(alarm);
  }
}
