package dev.etcdj.server.observability.requests;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import com.google.protobuf.TextFormat;
import dev.etcdj.proto.etcdserverpb.CompactionRequest;
import dev.etcdj.proto.etcdserverpb.Compare;
import dev.etcdj.proto.etcdserverpb.DeleteRangeRequest;
import dev.etcdj.proto.etcdserverpb.LeaseGrantRequest;
import dev.etcdj.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.etcdj.proto.etcdserverpb.LeaseRevokeRequest;
import dev.etcdj.proto.etcdserverpb.PutRequest;
import dev.etcdj.proto.etcdserverpb.RangeRequest;
import dev.etcdj.proto.etcdserverpb.RequestOp;
import dev.etcdj.proto.etcdserverpb.TxnRequest;
import dev.etcdj.proto.etcdserverpb.WatchCreateRequest;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Prints a request in ASCII as etcd's log does, such as `key:"/a" value_size:3`. It prints only
/// the fields that are named here, so a value or a password cannot appear.
public final class RequestText {
  private final StringBuilder text = new StringBuilder();
  private final int maxChars;

  private RequestText(int maxChars) {
    this.maxChars = maxChars;
  }

  /// Returns an empty text for requests other than those of keys, watches and leases.
  ///
  /// @param maxChars a longer text is cut, and ends with three dots
  public static String of(@Nullable MessageLite request, int maxChars) {
    RequestText printer = new RequestText(maxChars);
    printer.request(request);
    return cut(printer.text.toString().stripTrailing(), maxChars);
  }

  /// Returns `text`, or its start and three dots if it is longer than `maxChars`.
  public static String cut(String text, int maxChars) {
    return text.length() <= maxChars ? text : text.substring(0, maxChars - 3) + "...";
  }

  private void request(@Nullable MessageLite request) {
    switch (request) {
      case RangeRequest range -> range(range);
      case PutRequest put -> {
        key("key", put.getKey());
        number("value_size", put.getValue().size());
        number("lease", put.getLease());
        flag("prev_kv", put.getPrevKv());
      }
      case DeleteRangeRequest delete -> {
        key("key", delete.getKey());
        key("range_end", delete.getRangeEnd());
        flag("prev_kv", delete.getPrevKv());
      }
      case TxnRequest txn -> {
        txn.getCompareList().forEach(this::compare);
        ops("success", txn.getSuccessList());
        ops("failure", txn.getFailureList());
      }
      case WatchCreateRequest watch -> {
        key("key", watch.getKey());
        key("range_end", watch.getRangeEnd());
        number("start_revision", watch.getStartRevision());
      }
      case CompactionRequest compaction -> {
        number("revision", compaction.getRevision());
        flag("physical", compaction.getPhysical());
      }
      case LeaseGrantRequest grant -> {
        number("TTL", grant.getTTL());
        number("ID", grant.getID());
      }
      case LeaseRevokeRequest revoke -> number("ID", revoke.getID());
      case LeaseKeepAliveRequest keepAlive -> number("ID", keepAlive.getID());
      case null, default -> {}
    }
  }

  private void range(RangeRequest range) {
    key("key", range.getKey());
    key("range_end", range.getRangeEnd());
    number("limit", range.getLimit());
    number("revision", range.getRevision());
    if (range.getSortOrderValue() != 0) {
      field("sort_order", range.getSortOrder());
    }
    if (range.getSortTargetValue() != 0) {
      field("sort_target", range.getSortTarget());
    }
    flag("serializable", range.getSerializable());
    flag("keys_only", range.getKeysOnly());
    flag("count_only", range.getCountOnly());
    number("min_mod_revision", range.getMinModRevision());
    number("max_mod_revision", range.getMaxModRevision());
    number("min_create_revision", range.getMinCreateRevision());
    number("max_create_revision", range.getMaxCreateRevision());
  }

  private void compare(Compare compare) {
    if (isFull()) {
      return;
    }
    text.append("compare:<");
    field("result", compare.getResult());
    field("target", compare.getTarget());
    key("key", compare.getKey());
    key("range_end", compare.getRangeEnd());
    switch (compare.getTargetUnionCase()) {
      case VERSION -> field("version", compare.getVersion());
      case CREATE_REVISION -> field("create_revision", compare.getCreateRevision());
      case MOD_REVISION -> field("mod_revision", compare.getModRevision());
      case VALUE -> field("value_size", compare.getValue().size());
      case LEASE -> field("lease", compare.getLease());
      case TARGETUNION_NOT_SET -> {}
    }
    closeMessage();
  }

  private void ops(String branch, List<RequestOp> ops) {
    for (int i = 0; i < ops.size() && !isFull(); i++) {
      RequestOp op = ops.get(i);
      text.append(branch).append(":<");
      text.append(op.getRequestCase().name().toLowerCase(Locale.ROOT)).append(":<");
      request(RequestedRange.requestOf(op));
      closeMessage();
      closeMessage();
    }
  }

  private void closeMessage() {
    if (text.charAt(text.length() - 1) == ' ') {
      text.setLength(text.length() - 1);
    }
    text.append("> ");
  }

  private boolean isFull() {
    return text.length() > maxChars + 1;
  }

  private void key(String name, ByteString key) {
    if (!key.isEmpty()) {
      String more = key.size() > RequestedRange.MAX_BYTES ? "..." : "";
      field(name, '"' + TextFormat.escapeBytes(RequestedRange.cut(key)) + '"' + more);
    }
  }

  private void number(String name, long value) {
    if (value != 0) {
      field(name, value);
    }
  }

  private void flag(String name, boolean value) {
    if (value) {
      field(name, true);
    }
  }

  private void field(String name, Object value) {
    text.append(name).append(':').append(value).append(' ');
  }
}
