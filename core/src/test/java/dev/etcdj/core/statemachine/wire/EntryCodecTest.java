package dev.etcdj.core.statemachine.wire;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;

import com.google.protobuf.ByteString;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.Command;
import dev.etcdj.proto.etcdserverpb.AlarmRequest;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RequestHeader;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: entries are, byte for byte, what the protobuf library makes of the same message, on
/// both sides of the header's field number, and their header comes back as it went in. Method: the
/// generated classes are the reference.
class EntryCodecTest {
  private static final PutRequest PUT =
      PutRequest.newBuilder()
          .setKey(ByteString.copyFromUtf8("k"))
          .setValue(ByteString.copyFromUtf8("v"))
          .build();

  private static final List<AuthInfo> ASKING =
      List.of(AuthInfo.NONE, new AuthInfo("alice", 7), new AuthInfo("ü".repeat(200), 1L << 40));

  private static RequestHeader header(long id, AuthInfo who) {
    return RequestHeader.newBuilder()
        .setID(id)
        .setUsername(who.user())
        .setAuthRevision(who.revision())
        .build();
  }

  @Test
  void entriesAreThoseOfTheLibrary() {
    AlarmRequest alarm = AlarmRequest.newBuilder().setMemberID(3).build();
    for (AuthInfo who : ASKING) {
      for (long id : new long[] {0, 1, -1}) {
        assertArrayEquals(
            InternalRaftRequest.newBuilder()
                .setPut(PUT)
                .setHeader(header(id, who))
                .build()
                .toByteArray(),
            EntryEncoder.encode(InternalRaftRequest.PUT_FIELD_NUMBER, PUT, id, who));
        assertEquals(
            header(id, who),
            parsed(
                    EntryEncoder.encode(
                        InternalRaftRequest.DOWNGRADE_INFO_SET_FIELD_NUMBER, alarm, id, who))
                .getHeader());
      }
    }
  }

  private static InternalRaftRequest parsed(byte[] entry) {
    try {
      return InternalRaftRequest.parseFrom(entry);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void theHeaderComesBack() throws IOException {
    for (AuthInfo who : ASKING) {
      byte[] entry = EntryEncoder.encode(InternalRaftRequest.PUT_FIELD_NUMBER, PUT, 42, who);
      assertEquals(
          new EntryHeader(InternalRaftRequest.PUT_FIELD_NUMBER, 42, who),
          EntryDecoder.header(entry));
      assertInstanceOf(Command.Put.class, EntryDecoder.command(entry));
    }
    byte[] anonymous =
        EntryEncoder.encode(InternalRaftRequest.PUT_FIELD_NUMBER, PUT, 42, AuthInfo.NONE);
    assertSame(AuthInfo.NONE, EntryDecoder.header(anonymous).principal());
  }

  /// Members of old wrote the id outside the header.
  @Test
  void theOlderPlaceOfTheIdWins() throws IOException {
    AuthInfo alice = new AuthInfo("alice", 7);
    byte[] entry =
        InternalRaftRequest.newBuilder()
            .setID(9)
            .setPut(PUT)
            .setHeader(header(42, alice))
            .build()
            .toByteArray();
    assertEquals(
        new EntryHeader(InternalRaftRequest.PUT_FIELD_NUMBER, 9, alice),
        EntryDecoder.header(entry));
    assertEquals(
        new EntryHeader(InternalRaftRequest.PUT_FIELD_NUMBER, 0, AuthInfo.NONE),
        EntryDecoder.header(InternalRaftRequest.newBuilder().setPut(PUT).build().toByteArray()));
  }

  @Test
  void aDecodedValueIsNotCopiedOutOfItsEntry() throws Exception {
    PutRequest put = PutRequest.newBuilder().setValue(ByteString.copyFromUtf8("#")).build();
    byte[] entry = EntryEncoder.encode(InternalRaftRequest.PUT_FIELD_NUMBER, put, 1, AuthInfo.NONE);
    Command.Put decoded = (Command.Put) EntryDecoder.command(entry);

    Arrays.fill(entry, (byte) 'x');
    assertEquals("x", decoded.op().value().toStringUtf8());
  }
}
