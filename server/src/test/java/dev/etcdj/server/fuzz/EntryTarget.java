package dev.etcdj.server.fuzz;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Message;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.wire.EntryDecoder;
import dev.etcdj.core.statemachine.wire.EntryEncoder;
import dev.etcdj.core.statemachine.wire.LeaseGrants;
import dev.etcdj.core.statemachine.wire.RaftpbConfChangeCodec;
import dev.etcdj.core.statemachine.wire.SmallEntries;
import dev.etcdj.proto.check.InvariantViolation;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.raft.confchange.ConfChange;
import dev.etcdj.raft.log.Bytes;
import dev.etcdj.raft.log.Entry;
import dev.etcdj.raft.log.EntryType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// An input is the data of a Raft entry, which is decoded as each type of entry.
final class EntryTarget implements FuzzTarget {
  private final RaftpbConfChangeCodec changes = new RaftpbConfChangeCodec();

  @Override
  public List<byte[]> seeds() throws IOException {
    List<Message> requests = new ArrayList<>(Samples.requests());
    requests.addAll(List.of(LeaseGrants.decide(1, 2, 3), Samples.nestedTxn(499)));
    List<byte[]> seeds = new ArrayList<>();
    for (Message request : requests) {
      InternalRaftRequest.getDescriptor().getFields().stream()
          .filter(field -> field.getNumber() != InternalRaftRequest.ID_FIELD_NUMBER)
          .filter(field -> field.getMessageType().equals(request.getDescriptorForType()))
          .map(f -> EntryEncoder.encode(f.getNumber(), request, 9, new AuthInfo("u", 2)))
          .forEach(seeds::add);
    }
    byte[] member =
        MemberJson.encodeAddition(new Member(2, "m", List.of("p"), List.of("c"), true), 1);
    var one = ConfChange.single(ConfChange.Kind.ADD_LEARNER_NODE, 2, 9, Bytes.wrap(member));
    var joint =
        new ConfChange(
            EntryType.CONF_CHANGE_V2,
            ConfChange.Transition.JOINT_EXPLICIT,
            one.changes(),
            0,
            one.context());
    seeds.add(changes.encode(one).unsafeArray());
    seeds.add(changes.encode(joint).unsafeArray());
    seeds.add(v2Put("/0/members/2/attributes", member));
    seeds.add(v2Put("/0/version", FuzzTarget.bytes("3.5.0")));
    // A put with unknown groups that nest more deeply than the protobuf library skips.
    seeds.add(FuzzTarget.bytes("\"\u00b8\u0017" + "{".repeat(1_500) + "|".repeat(1_500)));
    return seeds;
  }

  private static byte[] v2Put(String path, byte[] value) throws IOException {
    ByteString.Output bytes = ByteString.newOutput();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    out.writeUInt64(1, 9);
    out.writeString(2, "PUT");
    out.writeString(3, path);
    out.writeByteArray(4, value);
    out.flush();
    return bytes.toByteString().toByteArray();
  }

  @Override
  public void parse(byte[] input) {
    SmallEntries.isSmall(new Entry(1, 1, EntryType.NORMAL, Bytes.wrap(input)));
    try {
      EntryDecoder.header(input);
    } catch (IOException malformed) {
      // Some readers ask for the command first.
    }
    try {
      EntryDecoder.command(input);
    } catch (IOException | InvariantViolation malformedOrUnknown) {
      // These are the decoder's errors.
    }
    for (EntryType type : List.of(EntryType.CONF_CHANGE, EntryType.CONF_CHANGE_V2)) {
      try {
        ConfChange change = changes.decode(new Entry(1, 1, type, Bytes.wrap(input)));
        MemberJson.decodeContext(change.context().unsafeArray());
      } catch (IllegalArgumentException malformed) {
        // This is the error of both decoders.
      }
    }
  }
}
