package dev.etcdj.server.memory;

/// How the memory of a process is divided among what grows with the size of values, and the index
/// of keys. What is rarely all in use is given out freely: together it is less than the heap,
/// because arrays of more than half a region of the heap waste part of their last one, and the
/// collector needs some to spare.
///
/// @param requestBytes requests, from their first byte to their answer
/// @param transactionBytes transactions of many operations, parsed, until their answer
/// @param proposalBytes proposals that wait for the raft loop
/// @param logBytes the raft log in memory; see [dev.etcdj.server.raftnode.LogCompactor.Limits]
/// @param inflightBytes appends to one follower that it has not acknowledged
/// @param memtableBytes changes of the store that wait for one commit; there are two of them
/// @param watchBytes recent events for watchers; as much again for history
/// @param answerBytes long answers that are on their way
/// @param bigAnswerBytes answers of big reads that are being made or are on their way
/// @param longestAnswerBytes longest answer that can be given
/// @param indexBytes keys and their changes, above which nothing is added to them
/// @param mostIndexBytes the same, above which a member does not start
/// @param waitingProposals proposals too small to be weighed that wait for their entry; a power of
///     two
public record MemoryBudget(
    long requestBytes,
    long transactionBytes,
    long proposalBytes,
    long logBytes,
    long inflightBytes,
    long memtableBytes,
    long watchBytes,
    long answerBytes,
    long bigAnswerBytes,
    long longestAnswerBytes,
    long indexBytes,
    long mostIndexBytes,
    int waitingProposals) {

  private static final long MEBIBYTE = 1 << 20;

  /// Direct memory that is not given out: the log's buffer, peers' connections, and the unused
  /// parts of the 4 MiB pieces in which Netty takes it (bench case `squeeze`).
  private static final long SPARE_DIRECT_BYTES = 18 * MEBIBYTE;

  /// @param maxRequestBytes longest request; a few of them always fit
  public static MemoryBudget of(ProcessMemory process, int maxRequestBytes) {
    long heap = process.heapBytes();
    long direct = process.directBytes() - Math.min(process.directBytes() / 2, SPARE_DIRECT_BYTES);
    long few = 2L * maxRequestBytes + MEBIBYTE;
    return new MemoryBudget(
        Math.max(Math.min(heap / 16, direct / 6), few),
        heap / 8,
        Math.max(heap / 16, few),
        Math.clamp(heap / 16, few, Math.max(128 * MEBIBYTE, few)),
        Math.clamp(heap / 32, few, Math.max(64 * MEBIBYTE, few)),
        Math.clamp(heap / 32, few, Math.max(64 * MEBIBYTE, few)),
        Math.clamp(heap / 32, 4 * MEBIBYTE, 32 * MEBIBYTE),
        Math.max(direct / 6, few),
        Math.min(direct / 3, 400 * MEBIBYTE),
        direct / 3,
        heap / 5 * 2,
        heap / 4 * 3,
        (int) Long.highestOneBit(Math.clamp(heap >> 14, 1 << 12, 1 << 16)));
  }
}
