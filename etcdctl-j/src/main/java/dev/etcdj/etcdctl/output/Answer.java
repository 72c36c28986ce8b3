package dev.etcdj.etcdctl.output;

import com.google.protobuf.Message;
import dev.etcdj.client.internal.UnaryFuture;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A result of the client, with the message that the member has sent.
///
/// @param received null if the result comes from a stream, and for leases, which etcdctl does not
///     print as messages
public record Answer<T>(T response, @Nullable Message received) {
  /// An answer without a message.
  public Answer(T response) {
    this(response, null);
  }

  /// Adds the message to the result of `call`, which must be the client's own future.
  public static <T> CompletableFuture<Answer<T>> of(CompletableFuture<T> call) {
    return call.thenApply(
        response ->
            new Answer<>(
                response,
                call instanceof UnaryFuture<T> unary ? (Message) unary.received() : null));
  }
}
