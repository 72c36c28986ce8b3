package dev.etcdj.mvcc.watch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import com.google.protobuf.ByteString;
import dev.etcdj.mvcc.Revision;
import dev.etcdj.mvcc.StoreEvent;
import dev.etcdj.mvcc.schema.WireKeyValue;
import java.util.List;
import org.junit.jupiter.api.Test;

/// A value is taken from the events in memory only if it belongs to the requested change.
class EventValuesTest {
  private final RecentEvents recent = new RecentEvents(8, () -> 1 << 20);
  private final HistoryCache history = new HistoryCache(() -> 1 << 20);
  private final EventValues values = new EventValues(recent, history);

  @Test
  void sharesTheValuesOfRecentEventsAndOfHistory() {
    StoreEvent older = put("a", 5, 0);
    StoreEvent newer = put("a", 20, 1);
    addHistory(older);
    recent.add(RevisionEvents.of(20, List.of(put("b", 20, 0), newer), Long.MAX_VALUE));

    assertSame(older.keyValue(), find("a", 5, 0));
    assertSame(newer.keyValue(), find("a", 20, 1));
    for (long other : new long[] {3, 4, 6, 12}) {
      assertNull(find("a", other, 0));
    }
  }

  @Test
  void ignoresChangesThatACompactionHasShifted() {
    addHistory(put("a", 5, 1), put("b", 5, 2));

    assertNull(find("a", 5, 1));
    assertNull(find("b", 5, 2));
  }

  private byte[] find(String key, long main, int sub) {
    return values.find(key.getBytes(UTF_8), main, sub);
  }

  /// Adds a chunk of the revisions 4 to 6, in which only revision 5 has events.
  private void addHistory(StoreEvent... events) {
    RevisionEvents[] revisions = {RevisionEvents.of(5, List.of(events), Long.MAX_VALUE)};
    history.add(new HistoryChunk(4, 6, revisions, 1), 0);
  }

  private static StoreEvent put(String key, long main, int sub) {
    byte[] stored = WireKeyValue.encode(key.getBytes(UTF_8), 2, main, 2, ByteString.EMPTY, 0);
    return new StoreEvent(
        ByteString.copyFromUtf8(key), new Revision(main, sub), false, false, stored);
  }
}
