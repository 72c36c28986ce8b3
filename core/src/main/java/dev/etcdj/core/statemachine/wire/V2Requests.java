package dev.etcdj.core.statemachine.wire;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.WireFormat;
import dev.etcdj.core.membership.Member;
import dev.etcdj.core.membership.MemberJson;
import dev.etcdj.core.statemachine.state.Command;
import dev.etcdj.proto.check.InvariantViolation;
import dev.etcdj.proto.membershippb.Attributes;
import dev.etcdj.proto.membershippb.ClusterMemberAttrSetRequest;
import dev.etcdj.proto.membershippb.ClusterVersionSetRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Decodes the two v2 requests that etcd 3.5 proposes even when its v2 API is off: one sets a
/// member's attributes, and the other sets the cluster version. The Raft log can still hold these
/// requests after an upgrade from 3.5.
///
/// Source: `Request` in etcd 3.6 api/etcdserverpb/etcdserver.proto; server/etcdserver/apply_v2.go.
public final class V2Requests {
  private static final int ID_TAG = 1 << 3 | WireFormat.WIRETYPE_VARINT;
  private static final int METHOD = 2;
  private static final int PATH = 3;
  private static final int VALUE = 4;
  private static final Pattern ATTRIBUTES =
      Pattern.compile("/0/members/([0-9a-f]{1,16})/attributes");

  private V2Requests() {}

  /// Whether the Raft entry holds a request in etcd's v2 format. A v2 request begins with protobuf
  /// field 1 (the ID) and field 2 (the method). No v3 request uses field 2.
  public static boolean isV2(byte[] data) throws IOException {
    if (data.length == 0 || data[0] != ID_TAG) {
      return false;
    }
    CodedInputStream in = CodedInputStream.newInstance(data);
    return in.skipField(in.readTag()) && WireFormat.getTagFieldNumber(in.readTag()) == METHOD;
  }

  /// Converts a v2 request that sets the cluster version or a member's attributes into a command.
  ///
  /// @throws InvariantViolation for any other v2 request, such as a client's request to the v2 API
  static Command command(byte[] data) throws IOException {
    UnknownFieldSet fields = UnknownFieldSet.parseFrom(data);
    String method = text(fields, METHOD);
    String path = text(fields, PATH);
    String value = text(fields, VALUE);
    if (method.equals("PUT") && path.equals("/0/version")) {
      return new Command.ClusterVersion(
          ClusterVersionSetRequest.newBuilder().setVer(value).build());
    }
    Matcher attributes = ATTRIBUTES.matcher(path);
    if (method.equals("PUT") && attributes.matches()) {
      Member member = member(value);
      return new Command.MemberAttributes(
          ClusterMemberAttrSetRequest.newBuilder()
              .setMemberID(Long.parseUnsignedLong(attributes.group(1), 16))
              .setMemberAttributes(
                  Attributes.newBuilder()
                      .setName(member.name())
                      .addAllClientUrls(member.clientUrls()))
              .build());
    }
    throw new InvariantViolation(
        "cannot execute a %s request of etcd's v2 API, which is not supported".formatted(method));
  }

  private static Member member(String json) throws IOException {
    try {
      return MemberJson.decode(json.getBytes(StandardCharsets.UTF_8));
    } catch (IllegalArgumentException malformed) {
      throw new IOException(malformed.getMessage(), malformed);
    }
  }

  private static String text(UnknownFieldSet fields, int number) {
    var values = fields.getField(number).getLengthDelimitedList();
    return values.isEmpty() ? "" : values.getLast().toStringUtf8();
  }
}
