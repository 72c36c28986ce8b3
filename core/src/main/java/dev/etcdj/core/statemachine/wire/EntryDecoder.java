package dev.etcdj.core.statemachine.wire;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.etcdj.core.statemachine.auth.AuthInfo;
import dev.etcdj.core.statemachine.state.AuthCommand;
import dev.etcdj.core.statemachine.state.Command;
import dev.etcdj.proto.check.InvariantViolation;
import dev.etcdj.proto.etcdserverpb.InternalRaftRequest;
import dev.etcdj.proto.etcdserverpb.RequestHeader;
import java.io.IOException;

/// Decodes the data of a normal Raft entry, which is a serialized `InternalRaftRequest`.
public final class EntryDecoder {
  private static final EntryHeader NO_HEADER = new EntryHeader(0, 0, AuthInfo.NONE);

  private static final RequestParser<InternalRaftRequest> PARSER =
      new RequestParser<>(InternalRaftRequest.getDefaultInstance(), RequestParser.MAX_ENTRY_DEPTH);

  private EntryDecoder() {}

  /// Returns the request type, request ID and user of a Raft entry, without decoding the request.
  public static EntryHeader header(byte[] data) throws IOException {
    CodedInputStream in = CodedInputStream.newInstance(data);
    long id = 0;
    int requestField = 0;
    EntryHeader header = NO_HEADER;
    while (!in.isAtEnd()) {
      int tag = in.readTag();
      int field = WireFormat.getTagFieldNumber(tag);
      if (field == InternalRaftRequest.ID_FIELD_NUMBER) {
        id = in.readUInt64();
      } else if (field == InternalRaftRequest.HEADER_FIELD_NUMBER) {
        header = readHeader(in);
      } else {
        requestField = field;
        if (!in.skipField(tag)) {
          break;
        }
      }
    }
    // The legacy top-level ID field takes precedence over the ID in the header.
    return new EntryHeader(requestField, id == 0 ? header.requestId() : id, header.principal());
  }

  private static EntryHeader readHeader(CodedInputStream in) throws IOException {
    int limit = in.pushLimit(in.readRawVarint32());
    long id = 0;
    String user = "";
    long authRevision = 0;
    while (!in.isAtEnd()) {
      int tag = in.readTag();
      switch (WireFormat.getTagFieldNumber(tag)) {
        case RequestHeader.ID_FIELD_NUMBER -> id = in.readUInt64();
        case RequestHeader.USERNAME_FIELD_NUMBER -> user = in.readStringRequireUtf8();
        case RequestHeader.AUTH_REVISION_FIELD_NUMBER -> authRevision = in.readUInt64();
        default -> {
          if (!in.skipField(tag)) {
            throw new IOException("a group ends in the header of an entry");
          }
        }
      }
    }
    in.popLimit(limit);
    boolean anonymous = user.isEmpty() && authRevision == 0;
    return new EntryHeader(0, id, anonymous ? AuthInfo.NONE : new AuthInfo(user, authRevision));
  }

  /// Decodes the command in a Raft entry. The command's keys and values share memory with `data`.
  ///
  /// @throws InvariantViolation if this release cannot execute the command. Skipping the command
  ///     would make this member's state differ from that of the members that execute it
  public static Command command(byte[] data) throws IOException {
    if (V2Requests.isV2(data)) {
      return V2Requests.command(data);
    }
    InternalRaftRequest request = PARSER.parse(data);
    if (request.hasPut()) {
      return new Command.Put(Commands.put(request.getPut()));
    } else if (request.hasTxn()) {
      return Commands.txn(request.getTxn());
    } else if (request.hasDeleteRange()) {
      return new Command.DeleteRange(Commands.delete(request.getDeleteRange()));
    } else if (request.hasRange()) {
      return new Command.Range(Commands.query(request.getRange()));
    } else if (request.hasCompaction()) {
      return new Command.Compact(request.getCompaction().getRevision());
    } else if (request.hasLeaseGrant()) {
      var grant = request.getLeaseGrant();
      return new Command.LeaseGrant(grant.getID(), grant.getTTL(), LeaseGrants.isTtlDecided(data));
    } else if (request.hasLeaseRevoke()) {
      return new Command.LeaseRevoke(request.getLeaseRevoke().getID());
    } else if (request.hasLeaseCheckpoint()) {
      return Commands.checkpoint(request.getLeaseCheckpoint());
    }
    return rareCommand(request);
  }

  private static Command rareCommand(InternalRaftRequest request) {
    if (request.hasAlarm()) {
      var alarm = request.getAlarm();
      return new Command.Alarm(alarm.getActionValue(), alarm.getMemberID(), alarm.getAlarmValue());
    } else if (request.hasClusterMemberAttrSet()) {
      return new Command.MemberAttributes(request.getClusterMemberAttrSet());
    } else if (request.hasClusterVersionSet()) {
      return new Command.ClusterVersion(request.getClusterVersionSet());
    } else if (request.hasDowngradeInfoSet()) {
      return new Command.Downgrade(request.getDowngradeInfoSet());
    } else if (request.hasDowngradeVersionTest()) {
      return new Command.Nothing();
    }
    AuthCommand auth = AuthCommands.of(request);
    if (auth != null) {
      return new Command.Auth(auth);
    }
    for (var field : request.getAllFields().keySet()) {
      if (field.getNumber() != InternalRaftRequest.ID_FIELD_NUMBER
          && field.getNumber() != InternalRaftRequest.HEADER_FIELD_NUMBER) {
        throw new InvariantViolation("cannot execute command " + field.getName());
      }
    }
    throw new InvariantViolation("entry holds no command known here");
  }
}
