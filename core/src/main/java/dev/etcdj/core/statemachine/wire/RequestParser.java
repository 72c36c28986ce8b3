package dev.etcdj.core.statemachine.wire;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.ArrayDeque;

/// Parses a client's request, or the Raft entry that wraps one. The result shares its keys and
/// values with the input. It has no unknown fields, because no operation needs them, and once
/// parsed they take many times their serialized size on the heap. Thread-safe.
public final class RequestParser<M extends Message> {
  /// How deeply the messages of a request may nest (LIM-200). A nested transaction adds two levels.
  /// An entry wraps the request in one more level, and members of 0.6.0 decode 1,000 levels.
  public static final int MAX_REQUEST_DEPTH = 999;

  /// How deeply the messages of an entry may nest. With a high `--max-txn-ops`, a member of etcd
  /// proposes requests of 10,000 levels. A thread needs 16 MiB of stack to apply those.
  static final int MAX_ENTRY_DEPTH = 10_001;

  /// How deeply the groups in an unknown field may nest. This is the limit of etcd's parser, and
  /// etcd copies unknown fields into the entries that it proposes.
  static final int MAX_GROUP_DEPTH = 10_001;

  private final M prototype;
  private final Parser<M> parser;
  private final int maxDepth;

  @SuppressWarnings("unchecked") // A message's parser returns the message's own type.
  RequestParser(M prototype, int maxDepth) {
    this.prototype = prototype;
    this.parser = (Parser<M>) DiscardUnknownFieldsParser.wrap(prototype.getParserForType());
    this.maxDepth = maxDepth;
  }

  /// Returns a parser for clients' requests of the type of `prototype`.
  public static <M extends Message> RequestParser<M> of(M prototype) {
    return new RequestParser<>(prototype, MAX_REQUEST_DEPTH);
  }

  /// @param bytes must not change afterwards
  /// @throws IOException if the bytes are malformed or nest too deeply
  public M parse(byte[] bytes) throws IOException {
    // Protobuf shares memory only with input that it knows is immutable, and never with an array.
    CodedInputStream in = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
    in.enableAliasing(true);
    in.setRecursionLimit(MAX_REQUEST_DEPTH);
    try {
      M message = parser.parseFrom(in);
      in.checkLastTagWas(0);
      return message;
    } catch (InvalidProtocolBufferException malformedOrDeep) {
      return parseDeep(bytes);
    }
  }

  /// The library skips groups by recursion, and a thread's stack is too small for as many as etcd
  /// accepts. This parser is slower, and recurses only for messages.
  @SuppressWarnings("unchecked") // A message's builder builds the message's own type.
  private M parseDeep(byte[] bytes) throws IOException {
    Message.Builder builder = prototype.newBuilderForType();
    try {
      mergeKnownFields(CodedInputStream.newInstance(bytes), bytes, builder, maxDepth);
      return (M) builder.build();
    } catch (StackOverflowError e) {
      throw new InvalidProtocolBufferException(
          "messages are nested too deeply for the stack; raise -Xss");
    }
  }

  private static void mergeKnownFields(
      CodedInputStream in, byte[] bytes, Message.Builder builder, int depthLeft)
      throws IOException {
    if (depthLeft < 0) {
      throw new InvalidProtocolBufferException("messages are nested too deeply");
    }
    while (!in.isAtEnd()) {
      int start = in.getTotalBytesRead();
      int tag = in.readTag();
      FieldDescriptor field =
          builder.getDescriptorForType().findFieldByNumber(WireFormat.getTagFieldNumber(tag));
      int wireType = WireFormat.getTagWireType(tag);
      if (field == null
          || field.getType() != FieldDescriptor.Type.MESSAGE
          || wireType != WireFormat.WIRETYPE_LENGTH_DELIMITED) {
        skipField(in, tag);
        if (field != null && isReadAs(field, wireType)) {
          builder.mergeFrom(bytes, start, in.getTotalBytesRead() - start);
        }
        continue;
      }
      int outer = in.pushLimit(in.readRawVarint32());
      Message.Builder nested =
          field.isRepeated() ? builder.newBuilderForField(field) : builder.getFieldBuilder(field);
      mergeKnownFields(in, bytes, nested, depthLeft - 1);
      if (field.isRepeated()) {
        builder.addRepeatedField(field, nested.build());
      }
      in.popLimit(outer);
    }
  }

  /// A known field with another wire type counts as unknown.
  private static boolean isReadAs(FieldDescriptor field, int wireType) {
    return wireType == field.getLiteType().getWireType()
        || (field.isPackable() && wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED);
  }

  /// Skips the field whose `tag` was just read, without recursion.
  ///
  /// @throws IOException if the field is malformed, or its groups nest too deeply
  public static void skipField(CodedInputStream in, int tag) throws IOException {
    if (WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_START_GROUP) {
      skipGroup(in, WireFormat.getTagFieldNumber(tag));
    } else if (tag == 0 || !in.skipField(tag)) {
      throw new InvalidProtocolBufferException("a group's start or end is missing");
    }
  }

  private static void skipGroup(CodedInputStream in, int number) throws IOException {
    ArrayDeque<Integer> open = new ArrayDeque<>();
    open.push(number);
    while (!open.isEmpty()) {
      int tag = in.readTag();
      int wireType = WireFormat.getTagWireType(tag);
      if (wireType == WireFormat.WIRETYPE_START_GROUP) {
        open.push(WireFormat.getTagFieldNumber(tag));
        if (open.size() > MAX_GROUP_DEPTH) {
          throw new InvalidProtocolBufferException("groups are nested too deeply");
        }
      } else if (wireType == WireFormat.WIRETYPE_END_GROUP
          && open.element() == WireFormat.getTagFieldNumber(tag)) {
        open.pop();
      } else {
        skipField(in, tag);
      }
    }
  }
}
