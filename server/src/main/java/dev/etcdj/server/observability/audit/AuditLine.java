package dev.etcdj.server.observability.audit;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import dev.etcdj.core.statemachine.state.ApplyResult;
import dev.etcdj.mvcc.txn.OpResult;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseRevokeRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import dev.etcdj.proto.text.SafeText;
import dev.etcdj.server.observability.requests.RequestText;
import dev.etcdj.server.observability.requests.RequestedRange;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Builds one line of the audit log. docs/formats/logs.md lists the fields.
final class AuditLine {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSSSSX").withZone(ZoneOffset.UTC);

  /// A longer key or text is cut.
  private static final int MAX_BYTES = 1024;

  /// The fields of text and bytes that may be printed. All others may be secret.
  private static final Set<String> PUBLIC_FIELDS =
      Set.of("name", "user", "role", "key", "range_end", "peerURLs", "version");

  private static final int MAX_LIST_ITEMS = 16;

  private final JsonObject json = new JsonObject();

  AuditLine(Instant time, String member) {
    json.addProperty("ts", TIME.format(time));
    json.addProperty("member", member);
  }

  AuditLine text(String name, String value) {
    json.addProperty(name, RequestText.cut(value, MAX_BYTES));
    return this;
  }

  AuditLine number(String name, long value) {
    json.addProperty(name, value);
    return this;
  }

  /// Adds what was asked for, and what came of it.
  ///
  /// @param result null if it is not known
  AuditLine request(@Nullable MessageLite request, @Nullable ApplyResult result) {
    OpResult executed = result instanceof ApplyResult.Executed done ? done.result() : null;
    switch (request) {
      case TxnRequest txn -> txn(txn, executed instanceof OpResult.Nested nested ? nested : null);
      case PutRequest _, DeleteRangeRequest _, RangeRequest _, WatchCreateRequest _ ->
          keys(json, request, executed);
      case LeaseGrantRequest grant -> {
        ApplyResult.Granted granted = result instanceof ApplyResult.Granted known ? known : null;
        lease(json, granted == null ? grant.getID() : granted.id());
        number("ttl", granted == null ? grant.getTTL() : granted.ttlSeconds());
      }
      case LeaseRevokeRequest revoke -> lease(json, revoke.getID());
      case LeaseKeepAliveRequest keepAlive -> lease(json, keepAlive.getID());
      case Message other -> json.add("request", publicFields(other));
      case null, default -> {}
    }
    long revision = revision(result);
    return revision == 0 ? this : number("revision", revision);
  }

  private static long revision(@Nullable ApplyResult result) {
    return switch (result) {
      case ApplyResult.Executed(OpResult.Put put) -> put.revision();
      case ApplyResult.Executed(OpResult.DeleteRange delete) -> delete.revision();
      case ApplyResult.Executed(OpResult.Nested txn) -> txn.revision();
      case ApplyResult.Compacted compacted -> compacted.revision();
      case ApplyResult.Granted granted -> granted.revision();
      case ApplyResult.Revoked revoked -> revoked.revision();
      case ApplyResult.Alarms alarms -> alarms.revision();
      case ApplyResult.AuthDone done -> done.revision();
      case null, default -> 0;
    };
  }

  private void txn(TxnRequest txn, OpResult.@Nullable Nested result) {
    JsonArray ops = new JsonArray();
    ops(ops, txn, result);
    if (result == null || ops.isEmpty()) {
      keys(json, txn, null);
    } else {
      JsonObject first = ops.get(0).getAsJsonObject();
      for (String name : first.keySet()) {
        if (name.startsWith("key") || name.startsWith("range_end")) {
          json.add(name, first.get(name));
        }
      }
      json.addProperty("succeeded", result.succeeded());
    }
    json.add("ops", ops);
  }

  /// Lists the writes that were executed, or without a result all operations of both branches.
  private static void ops(JsonArray list, TxnRequest txn, OpResult.@Nullable Nested result) {
    if (result == null) {
      txn.getSuccessList().forEach(op -> op(list, op, null));
      txn.getFailureList().forEach(op -> op(list, op, null));
      return;
    }
    List<RequestOp> branch = result.succeeded() ? txn.getSuccessList() : txn.getFailureList();
    for (int i = 0; i < Math.min(branch.size(), result.responses().size()); i++) {
      if (!branch.get(i).hasRequestRange()) {
        op(list, branch.get(i), result.responses().get(i));
      }
    }
  }

  private static void op(JsonArray list, RequestOp op, @Nullable OpResult result) {
    if (op.hasRequestTxn()) {
      ops(list, op.getRequestTxn(), result instanceof OpResult.Nested nested ? nested : null);
      return;
    }
    JsonObject item = new JsonObject();
    item.addProperty(
        "op", op.hasRequestPut() ? "put" : op.hasRequestDeleteRange() ? "delete" : "range");
    keys(item, RequestedRange.requestOf(op), result);
    list.add(item);
  }

  private static void keys(
      JsonObject to, @Nullable MessageLite request, @Nullable OpResult result) {
    RequestedRange range = RequestedRange.of(request);
    bytes(to, "key", range.key());
    bytes(to, "range_end", range.end());
    if (request instanceof PutRequest put) {
      to.addProperty("value_size", put.getValue().size());
      lease(to, put.getLease());
    }
    if (result instanceof OpResult.DeleteRange delete) {
      to.addProperty("deleted", delete.deleted());
    }
  }

  private static void lease(JsonObject to, long id) {
    if (id != 0) {
      to.addProperty("lease", Long.toHexString(id));
    }
  }

  private static void bytes(JsonObject to, String name, ByteString whole) {
    if (whole.isEmpty()) {
      return;
    }
    ByteString shown = whole.substring(0, Math.min(whole.size(), MAX_BYTES));
    if (shown.isValidUtf8()) {
      to.addProperty(name, shown.toStringUtf8());
    } else {
      to.addProperty(name + "_base64", Base64.getEncoder().encodeToString(shown.toByteArray()));
    }
    if (whole.size() > MAX_BYTES) {
      to.addProperty(name + "_size", whole.size());
    }
  }

  private static JsonObject publicFields(Message message) {
    JsonObject fields = new JsonObject();
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      String name = field.getName();
      boolean isPublic = PUBLIC_FIELDS.contains(name);
      switch (message.getField(field)) {
        case Message inner -> {
          if (message.hasField(field)) {
            fields.add(name, publicFields(inner));
          }
        }
        case ByteString bytes -> bytes(fields, name, isPublic ? bytes : ByteString.EMPTY);
        case String text when isPublic -> fields.add(name, shortText(text));
        case List<?> texts when isPublic -> {
          JsonArray list = new JsonArray();
          texts.stream().limit(MAX_LIST_ITEMS).forEach(text -> list.add(shortText(text)));
          fields.add(name, list);
        }
        case String _, List<?> _ -> {}
        // Members and leases are known by their IDs in hexadecimal.
        case Long id when name.endsWith("ID") -> fields.addProperty(name, Long.toHexString(id));
        case Number number -> fields.addProperty(name, number);
        case Boolean flag -> fields.addProperty(name, flag);
        case Object constant -> fields.add(name, shortText(constant));
      }
    }
    return fields;
  }

  private static JsonPrimitive shortText(Object value) {
    return new JsonPrimitive(RequestText.cut(value.toString(), MAX_BYTES));
  }

  /// The line, with its line feed.
  byte[] toBytes() {
    return (SafeText.json(json.toString()) + "\n").getBytes(StandardCharsets.UTF_8);
  }
}
