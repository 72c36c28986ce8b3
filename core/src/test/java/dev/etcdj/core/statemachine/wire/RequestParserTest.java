package dev.etcdj.core.statemachine.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import dev.etcdj.core.agent.AgentRunner;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.Command;
import dev.etcdj.proto.etcdserverpb.Compare;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.etcdserverpb.WatchRequest;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Guarantee: every reader of the log decodes what a member proposes, to the command that the
/// proposer applies. Entries that etcd or release 0.6.0 has written decode too (LIM-200).
class RequestParserTest {
  private static final PutRequest PUT =
      PutRequest.newBuilder()
          .setKey(ByteString.copyFromUtf8("k"))
          .setValue(ByteString.copyFromUtf8("v"))
          .build();

  /// Field 15 as `depth` groups, one within the other.
  private static ByteString groups(int depth) {
    return ByteString.fromHex("7b".repeat(depth) + "7c".repeat(depth));
  }

  private static ByteString field(int number, ByteString content) {
    var field = UnknownFieldSet.Field.newBuilder().addLengthDelimited(content).build();
    return UnknownFieldSet.newBuilder().addField(number, field).build().toByteString();
  }

  /// A transaction whose put is `depth` levels of messages below it.
  private static ByteString txn(int depth, ByteString put) {
    ByteString txn =
        field(TxnRequest.SUCCESS_FIELD_NUMBER, field(RequestOp.REQUEST_PUT_FIELD_NUMBER, put));
    for (int level = 2; level < depth; level += 2) {
      txn = field(TxnRequest.SUCCESS_FIELD_NUMBER, field(RequestOp.REQUEST_TXN_FIELD_NUMBER, txn));
    }
    return txn;
  }

  private static <M extends Message> M parse(M type, ByteString bytes) throws IOException {
    return RequestParser.of(type).parse(bytes.toByteArray());
  }

  private static Command decode(int field, ByteString request) throws IOException {
    return EntryDecoder.command(field(field, request).toByteArray());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 101, 999, 1_000, 1_001, 10_001})
  void groupsAreSkippedInRequestsAndInEntries(int depth) throws IOException {
    ByteString put = groups(depth).concat(PUT.toByteString());
    assertEquals(PUT, parse(PUT, put));
    assertEquals(
        new Command.Put(Commands.put(PUT)), decode(InternalRaftRequest.PUT_FIELD_NUMBER, put));

    ByteString grant = LeaseGrantRequest.newBuilder().setID(7).setTTL(9).build().toByteString();
    assertEquals(
        new Command.LeaseGrant(7, 9, false),
        decode(InternalRaftRequest.LEASE_GRANT_FIELD_NUMBER, groups(depth).concat(grant)));
  }

  @Test
  void deepGroupsChangeNoOtherField() throws IOException {
    TxnRequest txn =
        TxnRequest.newBuilder()
            .addCompare(Compare.newBuilder().setKey(PUT.getKey()).setModRevision(3))
            .addSuccess(RequestOp.newBuilder().setRequestPut(PUT))
            .addSuccess(RequestOp.newBuilder().setRequestTxn(TxnRequest.getDefaultInstance()))
            .addFailure(RequestOp.newBuilder().setRequestPut(PUT.toBuilder().setLease(5)))
            .build();
    assertEquals(txn, parse(txn, txn.toByteString().concat(groups(5_000))));

    WatchCreateRequest.Builder create =
        WatchCreateRequest.newBuilder().setKey(PUT.getKey()).addFiltersValue(1);
    WatchRequest watch = WatchRequest.newBuilder().setCreateRequest(create).build();
    ByteString twice = watch.toByteString().concat(watch.toByteString());
    assertEquals(WatchRequest.parseFrom(twice), parse(watch, groups(5_000).concat(twice)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"7b", "7c", "7b74", "7b7b7c", "7b00", "0a05", "00", "0f"})
  void malformedBytesAreRefused(String hex) {
    assertThrows(IOException.class, () -> parse(PUT, ByteString.fromHex(hex)));
    assertThrows(
        IOException.class, () -> parse(PUT, groups(5_000).concat(ByteString.fromHex(hex))));
  }

  @Test
  void requestsThatNestTooDeeplyAreRefused() {
    assertThrows(IOException.class, () -> parse(PUT, groups(10_002)));
    assertThrows(
        IOException.class,
        () -> parse(TxnRequest.getDefaultInstance(), txn(1_000, PUT.toByteString())));
  }

  @Test
  void theEntryOfTheDeepestRequestHasAThousandLevelsAtMost() throws IOException {
    TxnRequest deepest =
        parse(TxnRequest.getDefaultInstance(), txn(998, PUT.toByteString().concat(groups(50))));
    byte[] entry =
        EntryEncoder.encode(InternalRaftRequest.TXN_FIELD_NUMBER, deepest, 1, AuthInfo.NONE);
    CodedInputStream in = CodedInputStream.newInstance(entry);
    in.setRecursionLimit(1_000);
    assertEquals(
        txn(998, PUT.toByteString()), InternalRaftRequest.parseFrom(in).getTxn().toByteString());
  }

  @ParameterizedTest
  @ValueSource(ints = {1_000, 10_000})
  void theStackOfAnAgentSufficesForTheTransactionsThatOtherServersPropose(int depth)
      throws Exception {
    ByteString txn = txn(depth, PUT.toByteString().concat(groups(10_001)));
    CompletableFuture<Command> decoded = new CompletableFuture<>();
    Thread.ofPlatform()
        .stackSize(AgentRunner.STACK_BYTES)
        .start(
            () -> {
              try {
                decoded.complete(decode(InternalRaftRequest.TXN_FIELD_NUMBER, txn));
              } catch (IOException | StackOverflowError e) {
                decoded.completeExceptionally(e);
              }
            });
    assertInstanceOf(Command.Txn.class, decoded.get());
  }
}
