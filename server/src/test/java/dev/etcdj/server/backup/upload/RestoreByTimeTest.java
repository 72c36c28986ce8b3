package dev.etcdj.server.backup.upload;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.etcdj.server.backup.archive.RestorePlan.Restored;
import dev.etcdj.server.backup.archive.RestoreTarget;
import dev.etcdj.server.backup.archive.UnreachableTargetException;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: a restore by time gives the state of that time or fails, after outages, restarts and
/// jumps of the clock.
class RestoreByTimeTest extends BackupWorld {
  private static final long DAY_MILLIS = 86_400_000;

  @Test
  void writesDuringAnOutageKeepTheirTimes() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(2, leader);
    leader.isCutOff = true;
    run(10, leader);
    long moment = nowMillis + 500;
    run(10, leader);
    leader.isCutOff = false;
    run(1, leader);
    assertEquals(12, restoreTime(moment));
  }

  @Test
  void writesThatAreUploadedAfterARestartHaveNoTime() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(2, leader);
    long before = nowMillis;
    leader.isCutOff = true;
    run(20, leader);
    long moment = nowMillis + 500;
    run(1, leader);
    run(3, leader.restarted(23));
    assertRefused(moment, "no state of that time");
    assertEquals(2, restoreTime(before));
    assertEquals(25, restoreTime(nowMillis - 500));
  }

  @Test
  void writesThatAFollowerUploadsAfterItCaughtUpHaveNoTime() throws IOException {
    Node leader = new Node(1, "a").leads();
    Node follower = new Node(2, "a");
    run(2, leader, follower);
    leader.isCutOff = true;
    follower.hasLeader = false;
    long moment = nowMillis + 5_000;
    idle(10, follower);
    follower.hasLeader = true;
    follower.apply(10);
    run(5, follower);
    assertRefused(moment, "up to revision 12, because");
  }

  @Test
  void downtimeCannotBeToldFromAJumpAndIsRefused() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(5, leader);
    nowMillis += DAY_MILLIS;
    run(3, leader.restarted(5));
    assertRefused(nowMillis - DAY_MILLIS / 2, "up to revision 5 of");
  }

  @ParameterizedTest
  @ValueSource(longs = {DAY_MILLIS, -DAY_MILLIS})
  void aClockThatWasWrongForAWhileAffectsOnlyThatWhile(long errorMillis) throws IOException {
    Node leader = new Node(1, "a").leads();
    long start = nowMillis;
    run(10, leader);
    leader.clockOffsetMillis = errorMillis;
    var _ = leader.uploader.requestSnapshot();
    run(10, leader);
    leader.clockOffsetMillis = 0;
    run(10, leader);
    assertEquals(5, restoreTime(start + 5_500));
    assertRefused(start + 15_500, "no state of that time");
    assertEquals(15, restoreTime(start + errorMillis + 15_500));
    assertEquals(25, restoreTime(start + 25_500));
  }

  @ParameterizedTest
  @ValueSource(longs = {DAY_MILLIS, -DAY_MILLIS})
  void aClockThatWasWrongBetweenTwoRestartsGivesNoWrongState(long errorMillis) throws IOException {
    Node leader = new Node(1, "a").leads();
    long start = nowMillis;
    for (long offset : new long[] {0, errorMillis, 0}) {
      leader.clockOffsetMillis = offset;
      leader = leader.restarted((int) leader.applied);
      run(10, leader);
    }
    assertRefused(start + 15_500, "no state of that time");
  }

  @Test
  void aTimeThatOccursTwiceIsRefusedAlsoIfTheClockJumpedDuringAnOutage() throws IOException {
    Node leader = new Node(1, "a").leads();
    long start = nowMillis;
    run(2, leader);
    leader.isCutOff = true;
    run(28, leader);
    leader.clockOffsetMillis = -10_000;
    run(30, leader);
    leader.isCutOff = false;
    run(1, leader);
    assertEquals(15, restoreTime(start + 15_500));
    assertRefused(start + 25_500, "more than once");
    assertEquals(45, restoreTime(start + 35_500));
  }

  @ParameterizedTest
  @ValueSource(longs = {DAY_MILLIS, -DAY_MILLIS})
  void aLeaderWithAWrongClockAffectsOnlyItsTerm(long errorMillis) throws IOException {
    Node right = new Node(1, "a").leads();
    Node wrong = new Node(2, "a");
    wrong.clockOffsetMillis = errorMillis;
    long start = nowMillis;
    run(10, right, wrong);
    right.isLeader = false;
    run(10, wrong.leads(), right);
    wrong.isLeader = false;
    run(10, right.leads(), wrong);
    assertEquals(5, restoreTime(start + 5_500));
    assertRefused(start + 15_500, "no state of that time");
    assertEquals(25, restoreTime(start + 25_500));
  }

  /// A store that checks its condition before a slow upload ends can replace an object.
  @Test
  void anObjectThatAnotherClockHasDatedIsRefused() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(10, leader);
    leader.clockOffsetMillis = -DAY_MILLIS;
    long jumped = nowMillis - DAY_MILLIS;
    run(1, leader);
    String first = objects.lowerKey("log0");
    run(9, leader);
    assertEquals(15, restoreTime(jumped + 5_500));

    BackupWorld withoutJump = new BackupWorld() {};
    withoutJump.run(11, withoutJump.new Node(1, "a").leads());
    objects.put(first, withoutJump.objects.get(first));
    assertRefused(jumped + 5_500, "the times of another clock");
  }

  @Test
  void aRestoreTellsItsAgeAndWhatLiesBeyond() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(10, leader);
    idle(70, leader);
    Restored older = restore(new RestoreTarget(RestoreTarget.Unit.REVISION, 4, 0));
    assertEquals(76, older.age(nowMillis).toSeconds());
    assertEquals(10, older.beyond().revision());
    Restored newest = restore(RestoreTarget.at(newest()));
    assertEquals(5, newest.age(nowMillis).toSeconds());
    assertNull(newest.beyond());
  }

  @Test
  void aSurvivorWithoutAQuorumDoesNotDateItsOldState() throws IOException {
    Node leader = new Node(1, "a").leads();
    run(2, leader);
    leader.isCutOff = true;
    run(3, leader);
    Node survivor = leader.restarted(5);
    survivor.isCutOff = false;
    survivor.isLeader = false;
    survivor.hasLeader = false;
    idle(60, survivor);
    assertEquals(63, restore(RestoreTarget.at(newest())).age(nowMillis).toSeconds());
  }

  private void assertRefused(long millis, String why) {
    String text =
        assertThrows(UnreachableTargetException.class, () -> restoreTime(millis)).getMessage();
    assertTrue(text.contains(why), text);
  }
}
