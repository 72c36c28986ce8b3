package dev.etcdj.mvcc.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import dev.etcdj.mvcc.StoreEvent;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/// One watcher's events of a revision, if they are too many for the event loop to read. watch-sync
/// reads them from the store straight into wire form, after the stream has reserved their size.
///
/// They make one response (WATCH-92). They are split only for a watcher that has asked for
/// fragments, or if they exceed [WatchHub.Options#maxWholeBytes].
///
/// It belongs to watch-sync from a request for history to its grant, and otherwise to the stream.
final class LargeResponse {
  /// A step of watch-sync reads this much, so that it holds up no other stream.
  private static final int STEP_BYTES = 256 << 10;

  /// The most that an event adds to its stored value: tags, lengths, type and `mod_revision`.
  private static final int EVENT_OVERHEAD_BYTES = 24;

  enum State {
    /// The size is not known yet.
    MEASURING,
    /// The next message is to be read, and needs [LargeResponse#messageBytes] of memory.
    READING,
    /// The next message can be taken.
    READY
  }

  final StoreWatcher watcher;
  final long revision;
  private final List<KeyBlocks.Span> spans;
  private final long fragmentBytes;
  private State state = State.READING;

  /// The most that the events of one message take, unless it is a single event.
  private long messageBytes;

  // Where the next step begins.
  private int span;
  private long nextSub;

  // The message so far.
  private ByteString encoded = ByteString.EMPTY;
  private int count;
  private long bytes;

  /// Whether the next event does not fit into this message.
  private boolean full;

  private final List<EncodedEvent> step = new ArrayList<>();
  private long stepBytes;

  /// Set by the stream, read by watch-sync.
  private volatile boolean abandoned;

  LargeResponse(StoreWatcher watcher, RevisionEvents at, WatchHub.Options options) {
    this.watcher = watcher;
    this.revision = at.revision;
    this.spans = at.storedSpans(watcher.filter);
    long maxWholeBytes = options.maxWholeBytes();
    this.fragmentBytes =
        options.maxResponseBytes() - 1 - Fragments.emptyBytes(watcher.id, revision);
    long bound =
        watcher.prevKv
            ? Long.MAX_VALUE
            : KeyBlocks.bytes(spans) + (long) EVENT_OVERHEAD_BYTES * KeyBlocks.events(spans);
    if (watcher.fragment) {
      messageBytes = Math.min(bound, fragmentBytes);
    } else if (bound <= maxWholeBytes) {
      messageBytes = bound;
    } else {
      messageBytes = maxWholeBytes;
      state = State.MEASURING;
    }
  }

  State state() {
    return state;
  }

  long messageBytes() {
    return messageBytes;
  }

  /// Ends the reading, because the watcher is cancelled. The stream may call it at any time.
  void abandon() {
    abandoned = true;
  }

  /// One step of watch-sync. The stream checks afterwards that no compaction has passed the
  /// revision.
  ///
  /// @return whether the stream has its turn again
  boolean read(HistorySource history) {
    stepBytes = 0;
    // etcd looks up all previous values before it sends the first byte to a synced watcher.
    WatchEvent.Values values = watcher.wasSynced ? history::heldValueAt : history;
    while (span < spans.size() && hasRoom()) {
      KeyBlocks.Span next = spans.get(span);
      history.scanRevision(
          revision, Math.max(nextSub, next.from()), next.to(), stored -> visit(stored, values));
      span += hasRoom() ? 1 : 0;
    }
    if (state == State.READING) {
      encoded = encoded.concat(encode(step));
    }
    step.clear();
    if (!full && span < spans.size()) {
      return abandoned;
    }
    if (state == State.MEASURING) {
      messageBytes = full ? fragmentBytes : bytes;
      span = 0;
      nextSub = 0;
      beginMessage();
    } else {
      state = State.READY;
    }
    return true;
  }

  private boolean hasRoom() {
    return !full && stepBytes < STEP_BYTES;
  }

  private boolean visit(StoreEvent stored, WatchEvent.Values values) {
    WatchEvent event = new WatchEvent(stored);
    stepBytes += EVENT_OVERHEAD_BYTES + stored.keyValue().length;
    if (watcher.filter.wants(event)) {
      EncodedEvent wire = watcher.prevKv ? event.encodeWithPrevious(values) : event.wire();
      long eventBytes = Fragments.eventBytes(wire);
      full = count > 0 && bytes + eventBytes > messageBytes;
      if (full) {
        return false;
      }
      step.add(wire);
      stepBytes += wire.previousBytes();
      bytes += eventBytes;
      count++;
    }
    nextSub = stored.revision().sub() + 1;
    return hasRoom();
  }

  private static ByteString encode(List<EncodedEvent> events) {
    byte[] piece = new byte[Math.toIntExact(Fragments.encodedBytes(events))];
    CodedOutputStream out = CodedOutputStream.newInstance(piece);
    try {
      for (EncodedEvent event : events) {
        event.writeFieldTo(out);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    out.checkNoSpaceLeft();
    return UnsafeByteOperations.unsafeWrap(piece);
  }

  /// Takes the message that is ready, which may have no events.
  WatchMessage.PackedEvents take() {
    var message = new WatchMessage.PackedEvents(watcher.id, revision, count, encoded, full);
    beginMessage();
    return message;
  }

  private void beginMessage() {
    state = State.READING;
    encoded = ByteString.EMPTY;
    count = 0;
    bytes = 0;
    full = false;
  }
}
