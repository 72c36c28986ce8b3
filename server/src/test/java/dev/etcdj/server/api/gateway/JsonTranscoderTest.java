package dev.etcdj.server.api.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import dev.etcdj.proto.etcdjpb.DescribeResponse;
import dev.etcdj.proto.etcdserverpb.TxnResponse;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Guarantee: a response that is printed in pieces has the text that protobuf's printer gives it.
///
/// Method: random messages of every type of response, some with unknown fields, cut at random
/// places.
class JsonTranscoderTest {
  private final Random random = new Random(Long.getLong("seed", 1));

  @Test
  void everyResponseIsPrintedAsByTheLibrary() {
    for (ServiceDescriptor service : TxnResponse.getDescriptor().getFile().getServices()) {
      for (MethodDescriptor method : service.getMethods()) {
        for (int i = 0; i < 20; i++) {
          check(message(method.getOutputType(), 0));
        }
      }
    }
  }

  @Test
  void aMapIsAnObject() {
    DescribeResponse.Builder member = DescribeResponse.newBuilder().putSettings("a", "");
    check(member.build());
    check(member.setName("n").putSettings("", "\"").setMetrics("m").build());
  }

  private void check(Message message) {
    ByteBuf wire = Unpooled.wrappedBuffer(message.toByteArray());
    if (!wire.isReadable()) {
      return;
    }
    JsonTranscoder transcoder =
        new JsonTranscoder(message.getDescriptorForType(), wire.readableBytes());
    JsonTranscoder measurer =
        new JsonTranscoder(message.getDescriptorForType(), wire.readableBytes());
    ByteArrayOutputStream json = new ByteArrayOutputStream();
    long measuredBytes = 0;
    while (wire.isReadable()) {
      ByteBuf piece = wire.readSlice(Math.min(wire.readableBytes(), 1 + random.nextInt(9)));
      measuredBytes += measurer.measure(piece.duplicate());
      json.writeBytes(transcoder.transcode(piece));
    }
    assertEquals(json.size(), measuredBytes);
    assertEquals(
        new String(new JsonEncoder().message(message).toByteArray(), StandardCharsets.UTF_8),
        json.toString(StandardCharsets.UTF_8));
  }

  private Message message(Descriptor type, int depth) {
    DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
    for (FieldDescriptor field : type.getFields()) {
      for (int count = depth > 5 ? 0 : random.nextInt(3); count > 0; count--) {
        if (field.isRepeated()) {
          message.addRepeatedField(field, value(field, depth));
        } else {
          message.setField(field, value(field, depth));
        }
      }
    }
    if (random.nextInt(3) == 0) {
      message.setUnknownFields(fieldOfANewerRelease());
    }
    return message.build();
  }

  private UnknownFieldSet fieldOfANewerRelease() {
    UnknownFieldSet.Field field =
        UnknownFieldSet.Field.newBuilder()
            .addVarint(random.nextLong())
            .addFixed32(random.nextInt())
            .addFixed64(random.nextLong())
            .addLengthDelimited(ByteString.copyFromUtf8("newer".repeat(random.nextInt(3))))
            .build();
    return UnknownFieldSet.newBuilder().addField(9_999, field).build();
  }

  private Object value(FieldDescriptor field, int depth) {
    byte[] bytes = new byte[random.nextInt(20)];
    random.nextBytes(bytes);
    return switch (field.getJavaType()) {
      case INT -> random.nextInt();
      case LONG -> random.nextLong() >> random.nextInt(64);
      case BOOLEAN -> random.nextBoolean();
      case STRING -> "a\"é=\n<€".repeat(random.nextInt(3));
      case BYTE_STRING -> ByteString.copyFrom(bytes);
      case ENUM -> field.getEnumType().findValueByNumberCreatingIfUnknown(random.nextInt(5));
      case MESSAGE -> message(field.getMessageType(), depth + 1);
      case FLOAT, DOUBLE -> throw new AssertionError("cannot be printed: " + field);
    };
  }
}
