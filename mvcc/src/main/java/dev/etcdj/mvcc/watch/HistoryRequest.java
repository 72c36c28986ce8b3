package dev.etcdj.mvcc.watch;

import org.jspecify.annotations.Nullable;

/// A stream asks for history. It waits for one answer at a time, a [HistoryGrant] in its inbox.
///
/// @param from first revision it needs
/// @param forPrevious events whose previous values it needs too, null for none
/// @param large if not null, the stream needs this to be measured or read, and no chunk
record HistoryRequest(
    StreamInbox inbox,
    long from,
    @Nullable EventFilter forPrevious,
    @Nullable LargeResponse large) {}
