package dev.etcdj.robustness;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.v3electionpb.CampaignRequest;
import dev.etcdj.proto.v3lockpb.LockRequest;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/// Draws a request for any RPC from its descriptor: with many small parts, or with few large ones.
/// Its keys begin with [#PREFIX], and it leaves the cluster able to serve.
final class GeneratedRequests {
  static final String PREFIX = "/drawn/";

  /// Fields that stay unset: they would end the cluster's service, or make the call wait by design.
  private static final Set<String> UNSET =
      Set.of("alarm", "start_revision", "cancel_request", "progress_request", "physical");

  private final Random random;
  private final int maxFields;
  private int fieldsLeft;
  private int bytesLeft;
  private boolean many;

  /// @param maxFields about the most that one request has
  GeneratedRequests(Random random, int maxFields) {
    this.maxFields = maxFields;
    this.random = random;
  }

  /// Every RPC but Observe, which is silent until an election has a leader.
  static List<MethodDescriptor> rpcs() {
    return Stream.of(
            PutRequest.getDescriptor(),
            LockRequest.getDescriptor(),
            CampaignRequest.getDescriptor())
        .flatMap(type -> type.getFile().getServices().stream())
        .flatMap(service -> service.getMethods().stream())
        .filter(rpc -> !rpc.getName().equals("Observe"))
        .toList();
  }

  Message next(MethodDescriptor rpc) {
    many = random.nextBoolean();
    fieldsLeft = (int) Math.pow(maxFields, random.nextDouble());
    // Up to a little more than --max-request-bytes.
    bytesLeft = random.nextBoolean() ? random.nextInt(1_700_000) : random.nextInt(20_000);
    return message(rpc.getInputType(), 0);
  }

  private Message message(Descriptor type, int depth) {
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    for (FieldDescriptor field : type.getFields()) {
      if (field.isRepeated()) {
        int count =
            depth > 4 ? 0 : random.nextInt(many && random.nextBoolean() ? 100_000 : many ? 42 : 3);
        for (; count > 0 && fieldsLeft > 0; count--) {
          message.addRepeatedField(field, value(field, depth));
        }
      } else if (field.getName().equals("isLearner")) {
        message.setField(field, true);
      } else if (!UNSET.contains(field.getName())
          && (depth == 0 || field.getNumber() == 1 || random.nextBoolean())) {
        message.setField(field, value(field, depth));
      }
    }
    return message.build();
  }

  private Object value(FieldDescriptor field, int depth) {
    fieldsLeft--;
    return switch (field.getJavaType()) {
      case INT -> random.nextInt(3);
      // No lease has such an ID, and compacting so little takes nothing from the stored state.
      case LONG -> random.nextInt(4) == 0 ? 2L : 0L;
      case BOOLEAN -> random.nextInt(4) == 0;
      case STRING -> text();
      case BYTE_STRING -> ByteString.copyFromUtf8(PREFIX + text());
      case ENUM ->
          field
              .getEnumType()
              .getValues()
              .get(random.nextInt(field.getEnumType().getValues().size()));
      case MESSAGE -> message(field.getMessageType(), depth + 1);
      case FLOAT, DOUBLE -> throw new AssertionError("no request has such a field: " + field);
    };
  }

  private String text() {
    int padding = many ? 0 : random.nextInt(bytesLeft + 1);
    bytesLeft -= padding;
    return Integer.toHexString(random.nextInt()) + "x".repeat(padding);
  }
}
