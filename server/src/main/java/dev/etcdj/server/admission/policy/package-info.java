/// Implements the overload policy of `core` with the limiters of this room.
///
/// Read in this order: [OverloadControl] (gives out the permits), `UnaryAdmission` and
/// `StreamAdmission` (one call's permit), `WatchAdmission` (a watch's flow control), then
/// [ReadScheduler] (where a read runs) and `ListMemory` (the memory of other lists). `WriteSizes`,
/// `QuotaCheck` and `ClientShedding` each decide one kind of refusal.
///
/// | thread | does | may block on |
/// |---|---|---|
/// | the call's event loop | runs the permit, and reads a few keys | the store's pages |
/// | cold-reads | reads small ranges of a store that exceeds the page cache | the store's pages |
/// | big-reads | reads large ranges, four at a time | the store's pages |
/// | paged-read | sends one large range at its client's pace | the store's pages, the client |
@NullMarked
package dev.etcdj.server.admission.policy;

import org.jspecify.annotations.NullMarked;
