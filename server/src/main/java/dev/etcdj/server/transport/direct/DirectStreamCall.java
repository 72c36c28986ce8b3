package dev.etcdj.server.transport.direct;

import dev.etcdj.proto.check.OwnedBy;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.http2.Http2Stream;

/// A stream of short messages in both directions.
///
/// It is not ready while a response waits for the client's window or for the socket.
@OwnedBy("event-loop")
final class DirectStreamCall<Q, R> extends DirectCall<Q, R> {
  private int waitingAnswers;

  DirectStreamCall(
      ServerMethodDefinition<Q, R> method,
      Http2Stream stream,
      Attributes attributes,
      ServerStreamTracer tracer,
      AnswerWriter answers,
      DirectMethods methods) {
    super(method, stream, attributes, tracer, answers, methods);
  }

  @Override
  public void sendHeaders(Metadata headers) {
    if (isWritable()) {
      answers.open(stream, compressed);
    }
  }

  @Override
  public void sendMessage(R message) {
    AnswerBody body = isWritable() ? encode(message, null) : null;
    ChannelFuture waiting = body == null ? null : answers.writeMessage(stream, body);
    if (waiting != null) {
      waitingAnswers++;
      // Not from within the codec's flush, which is where the write completes.
      waiting.addListener(_ -> answers.execute(this::answerLeft));
    }
  }

  private void answerLeft() {
    if (--waitingAnswers == 0 && isOpen() && listener != null) {
      listener.onReady();
    }
  }

  @Override
  public boolean isReady() {
    return waitingAnswers == 0 && isOpen();
  }

  @Override
  void finish(Status outcome) {
    if (status == null) {
      status = outcome;
      if (isWritable()) {
        sent = answers.close(stream, outcome);
      }
    }
  }
}
