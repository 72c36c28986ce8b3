package dev.etcdj.etcdutl.offline;

import static dev.etcdj.etcdutl.offline.SpentParts.PART_BYTES;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: no part of a backup leaves the system's cache while a reader still needs it.
class SpentPartsTest {
  @Test
  void aPartIsSpentWhenBothReadersHaveHadAllOfIt() {
    List<Long> spent = new ArrayList<>();
    long fileBytes = 3 * PART_BYTES + 32;
    SpentParts parts = new SpentParts(fileBytes, 2, (offset, _) -> spent.add(offset / PART_BYTES));
    parts.read(0, fileBytes);
    assertEquals(List.of(), spent);
    parts.read(PART_BYTES + 1, fileBytes - PART_BYTES - 1);
    assertEquals(List.of(2L), spent);
    parts.read(1, PART_BYTES);
    assertEquals(List.of(2L, 1L), spent);
  }
}
