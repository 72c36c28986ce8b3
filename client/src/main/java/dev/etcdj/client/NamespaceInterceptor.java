package dev.etcdj.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.etcdj.client.kv.KeyRange;
import dev.etcdj.proto.etcdserverpb.Compare;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.DeleteRangeResponse;
import dev.etcdj.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.PutResponse;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RangeResponse;
import dev.etcdj.proto.etcdserverpb.RangeStreamResponse;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.ResponseOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.etcdserverpb.TxnResponse;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import dev.etcdj.proto.etcdserverpb.WatchResponse;
import dev.etcdj.proto.mvccpb.Event;
import dev.etcdj.proto.mvccpb.KeyValue;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.function.Consumer;

/// Adds a prefix to the keys of requests and removes it from those of responses. It works on wire
/// messages, so that no API above it has to know about namespaces.
/// Thread: immutable.
final class NamespaceInterceptor implements ClientInterceptor {
  /// As a key the smallest one, as the end of a range no end.
  private static final ByteString ZERO = KeyRange.all().key();

  private final ByteString prefix;
  private final ByteString prefixEnd;

  NamespaceInterceptor(ByteString prefix) {
    this.prefix = prefix;
    this.prefixEnd = KeyRange.prefix(prefix).end();
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<R> listener, Metadata headers) {
        super.start(
            new SimpleForwardingClientCallListener<>(listener) {
              @Override
              public void onMessage(R response) {
                super.onMessage(edited(response, NamespaceInterceptor.this::removePrefix));
              }
            },
            headers);
      }

      @Override
      public void sendMessage(Q request) {
        super.sendMessage(edited(request, NamespaceInterceptor.this::addPrefix));
      }
    };
  }

  @SuppressWarnings("unchecked") // a message's builder builds a message of the same type
  private static <M> M edited(M message, Consumer<Message.Builder> edit) {
    Message.Builder builder = ((Message) message).toBuilder();
    edit.accept(builder);
    return (M) builder.build();
  }

  private void addPrefix(Message.Builder request) {
    switch (request) {
      case PutRequest.Builder put -> put.setKey(key(put.getKey()));
      case RangeRequest.Builder get ->
          get.setKey(key(get.getKey())).setRangeEnd(end(get.getRangeEnd()));
      case DeleteRangeRequest.Builder delete ->
          delete.setKey(key(delete.getKey())).setRangeEnd(end(delete.getRangeEnd()));
      case Compare.Builder compare ->
          compare.setKey(key(compare.getKey())).setRangeEnd(end(compare.getRangeEnd()));
      case TxnRequest.Builder txn -> {
        txn.getCompareBuilderList().forEach(this::addPrefix);
        txn.getSuccessBuilderList().forEach(this::addPrefix);
        txn.getFailureBuilderList().forEach(this::addPrefix);
      }
      case RequestOp.Builder op when op.hasRequestPut() -> addPrefix(op.getRequestPutBuilder());
      case RequestOp.Builder op when op.hasRequestRange() -> addPrefix(op.getRequestRangeBuilder());
      case RequestOp.Builder op when op.hasRequestDeleteRange() ->
          addPrefix(op.getRequestDeleteRangeBuilder());
      case RequestOp.Builder op when op.hasRequestTxn() -> addPrefix(op.getRequestTxnBuilder());
      case WatchRequest.Builder watch when watch.hasCreateRequest() -> {
        // A member does not refuse to watch from the empty key: it takes the smallest one.
        WatchCreateRequest.Builder create = watch.getCreateRequestBuilder();
        create.setKey(key(create.getKey().isEmpty() ? ZERO : create.getKey()));
        create.setRangeEnd(end(create.getRangeEnd()));
      }
      default -> {}
    }
  }

  /// An empty key stays empty, so that the member refuses it as it does without a namespace.
  private ByteString key(ByteString key) {
    return key.isEmpty() ? key : prefix.concat(key);
  }

  private ByteString end(ByteString end) {
    return end.equals(ZERO) ? prefixEnd : key(end);
  }

  private void removePrefix(Message.Builder response) {
    switch (response) {
      case KeyValue.Builder pair -> pair.setKey(pair.getKey().substring(prefix.size()));
      case PutResponse.Builder put when put.hasPrevKv() -> removePrefix(put.getPrevKvBuilder());
      case RangeResponse.Builder get -> get.getKvsBuilderList().forEach(this::removePrefix);
      case RangeStreamResponse.Builder part -> removePrefix(part.getRangeResponseBuilder());
      case DeleteRangeResponse.Builder delete ->
          delete.getPrevKvsBuilderList().forEach(this::removePrefix);
      case TxnResponse.Builder txn -> txn.getResponsesBuilderList().forEach(this::removePrefix);
      case ResponseOp.Builder op when op.hasResponsePut() ->
          removePrefix(op.getResponsePutBuilder());
      case ResponseOp.Builder op when op.hasResponseRange() ->
          removePrefix(op.getResponseRangeBuilder());
      case ResponseOp.Builder op when op.hasResponseDeleteRange() ->
          removePrefix(op.getResponseDeleteRangeBuilder());
      case ResponseOp.Builder op when op.hasResponseTxn() ->
          removePrefix(op.getResponseTxnBuilder());
      case WatchResponse.Builder watch -> watch.getEventsBuilderList().forEach(this::removePrefix);
      case Event.Builder event -> {
        removePrefix(event.getKvBuilder());
        if (event.hasPrevKv()) {
          removePrefix(event.getPrevKvBuilder());
        }
      }
      case LeaseTimeToLiveResponse.Builder lease -> {
        List<ByteString> inside =
            lease.getKeysList().stream()
                .filter(key -> key.startsWith(prefix) && key.size() > prefix.size())
                .map(key -> key.substring(prefix.size()))
                .toList();
        lease.clearKeys().addAllKeys(inside);
      }
      default -> {}
    }
  }
}
