package dev.etcdj.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.etcdj.core.membership.FixedMembership;
import dev.etcdj.core.membership.Member;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Guarantee: members with `--auto-defrag` start their runs at different times.
class DefragmentationsTest {
  @Test
  void membersStartInTheOrderOfTheirIds() {
    List<Member> members =
        Stream.of(7L, -1L, 3L).map(id -> new Member(id, "", List.of(), List.of(), false)).toList();
    assertEquals(
        List.of(30L, 60L, 0L),
        members.stream()
            .map(self -> new FixedMembership(self.id(), 1, members, Set.of()))
            .map(membership -> Defragmentations.delayNanos(membership) / 1_000_000_000L)
            .toList());
  }
}
