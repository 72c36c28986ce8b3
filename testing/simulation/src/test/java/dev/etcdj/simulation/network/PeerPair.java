package dev.etcdj.simulation.network;

import dev.etcdj.core.consensus.peer.PeerCalls;
import dev.etcdj.raft.message.Message;
import java.util.List;
import java.util.function.Consumer;

/// A sender and a receiver with a faulty network between them, real or simulated.
interface PeerPair extends AutoCloseable {
  long SENDER = 1;
  long RECEIVER = 2;
  String PATH = "/members/contract";

  /// Learns what reaches the receiver. Any thread.
  interface Receiver {
    void received(Message message);

    /// Serves a call on [#PATH].
    void serve(byte[] body, PeerCalls.ResponseCallback answer);
  }

  void send(Message message);

  /// Sends a snapshot, after the one before it has been reported.
  ///
  /// @param report is told whether the transfer failed
  void sendSnapshot(Message.InstallSnapshot message, Consumer<Boolean> report);

  PeerCalls calls();

  List<String> receiverUrls();

  /// Lets the receiver dial its streams. Messages travel as POSTs until then.
  void openStreams() throws InterruptedException;

  /// Ends the faults.
  void heal();

  /// Lets about a millisecond pass.
  void pause() throws InterruptedException;

  @Override
  void close();
}
