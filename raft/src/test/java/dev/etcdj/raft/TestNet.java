package dev.etcdj.raft;

import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.ConfState;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import dev.etcdj.raft.log.HardState;
import dev.etcdj.raft.log.MemoryLog;
import dev.etcdj.raft.message.Message;
import dev.etcdj.raft.message.ReadConfirmation;
import dev.etcdj.raft.script.TextCodec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;

/// A few nodes with synchronous storage, and a network that delivers everything at once unless a
/// node is cut off. The shortest way to say what the thesis says about whole clusters.
final class TestNet {
  final List<RawNode> nodes = new ArrayList<>();
  private final List<SynchronousNode> synchronous = new ArrayList<>();
  final List<MemoryLog> logs = new ArrayList<>();
  final List<List<Entry>> applied = new ArrayList<>();
  private final Set<Long> cut = new HashSet<>();
  private final ArrayDeque<Message> inFlight = new ArrayDeque<>();
  private final List<ReadState> readStates = new ArrayList<>();

  /// Nodes 1..n with empty logs.
  static TestNet of(int n) {
    long[][] terms = new long[n][0];
    return withLogs(terms);
  }

  /// Nodes whose logs hold one entry for each of the terms given, as in the thesis's figures. All
  /// have reached the newest term.
  static TestNet withLogs(long[]... terms) {
    return withLogs(TestNet::config, terms);
  }

  /// The same with other settings, made of a node's id and log.
  static TestNet withLogs(BiFunction<Long, MemoryLog, RaftConfig> config, long[]... terms) {
    TestNet net = new TestNet();
    List<Long> ids = new ArrayList<>();
    for (long id = 1; id <= terms.length; id++) {
      ids.add(id);
    }
    long newest = Arrays.stream(terms).flatMapToLong(Arrays::stream).max().orElse(0);
    for (int i = 0; i < terms.length; i++) {
      MemoryLog log = new MemoryLog();
      log.setConfState(ConfState.ofVoters(ids));
      long index = 0;
      for (long term : terms[i]) {
        index++;
        Bytes data = TextCodec.bytes("t" + term + "i" + index);
        log.append(List.of(new Entry(term, index, EntryType.NORMAL, data)));
      }
      log.setHardState(new HardState(newest, 0, 0));
      net.logs.add(log);
      net.applied.add(new ArrayList<>());
      RawNode node = new RawNode(config.apply(i + 1L, log));
      net.nodes.add(node);
      net.synchronous.add(new SynchronousNode(node));
    }
    return net;
  }

  static RaftConfig config(long id, MemoryLog log) {
    return RaftConfig.builder(id, log, new TextCodec(), n -> (int) (id - 1) % n)
        .maxSizePerMessage(Long.MAX_VALUE)
        .maxInflight(256, 0)
        .checkQuorum(false)
        .preVote(false)
        .unansweredCommits(false)
        .build();
  }

  RawNode node(int id) {
    return nodes.get(id - 1);
  }

  /// The Readys of a node.
  SynchronousNode synchronous(int id) {
    return synchronous.get(id - 1);
  }

  MemoryLog log(int id) {
    return logs.get(id - 1);
  }

  void cut(long... ids) {
    for (long id : ids) {
      cut.add(id);
    }
  }

  void heal() {
    cut.clear();
  }

  /// Has everybody act on what is due and delivers messages until nothing moves.
  void settle() {
    boolean moved = true;
    while (moved) {
      moved = false;
      for (int i = 0; i < nodes.size(); i++) {
        SynchronousNode node = synchronous.get(i);
        while (node.hasReady()) {
          moved = true;
          Ready ready = node.ready();
          MemoryLog log = logs.get(i);
          if (ready.snapshot() != null) {
            log.applySnapshot(ready.snapshot());
          }
          if (ready.hardState() != null) {
            log.setHardState(ready.hardState());
          }
          log.append(ready.entries());
          inFlight.addAll(ready.messages());
          readStates.addAll(ready.readStates());
          applied.get(i).addAll(ready.committedEntries());
          node.advance();
        }
      }
      while (!inFlight.isEmpty()) {
        moved = true;
        Message message = inFlight.remove();
        if (!cut.contains(message.from()) && !cut.contains(message.to())) {
          node((int) message.to()).step(message);
        }
      }
    }
  }

  /// Reads on a node and settles. Returns how the read was confirmed; empty if it was not.
  List<ReadConfirmation> read(int id) {
    readStates.clear();
    node(id).readIndex(Bytes.EMPTY);
    settle();
    return readStates.stream().map(ReadState::confirmation).toList();
  }

  /// Takes the messages of a node that has nothing to store, without delivering them.
  List<Message> takeMessages(int id) {
    List<Message> messages = synchronous(id).ready().messages();
    synchronous(id).advance();
    return messages;
  }

  Role role(int id) {
    return node(id).status().softState().role();
  }

  long term(int id) {
    return node(id).status().hardState().term();
  }

  long commit(int id) {
    return node(id).status().hardState().commit();
  }

  /// Terms of the entries in the log of node `id`.
  List<Long> terms(int id) {
    MemoryLog log = log(id);
    List<Entry> entries = log.entries(log.firstIndex(), log.lastIndex() + 1, Long.MAX_VALUE);
    return entries == null ? List.of() : entries.stream().map(Entry::term).toList();
  }
}
