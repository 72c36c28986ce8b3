package dev.etcdj.etcdutl.undo;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.etcdj.client.kv.KeyValue;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Guarantee: the plan of `undo` names objects and their changed fields, and shows no secret.
class ObjectPreviewTest {
  private static final String OBJECT =
      "{'apiVersion':'v1','kind':'%s','metadata':{'namespace':'shop','name':'a'%s},'data':%s}";

  @Test
  void showsChangedFieldsUpToALimit() {
    String before = OBJECT.formatted("Thing", ",'managedFields':[]", "[1,2]");
    assertEquals(
        List.of("Thing shop/a", ".data[1]: 2 -> \"\\u001b\"", ".data[2]: (none) -> 3"),
        preview(before, OBJECT.formatted("Thing", "", "[1,'\\u001b',3]")));
    assertEquals(
        "... and 3 more",
        preview(before, OBJECT.formatted("Thing", "", "[" + "0,".repeat(12) + "0]")).getLast());
  }

  @Test
  void showsNoValueOfASecretOrOfAnotherApplication() {
    assertEquals(
        List.of(
            "Secret shop/a",
            ".data.k: (hidden) -> (hidden)",
            ".metadata.annotations: (hidden) -> (none)"),
        preview(
            OBJECT.formatted("Secret", ",'annotations':{'applied':'tea'}", "{'k':'tea'}"),
            OBJECT.formatted("Secret", "", "{'k':'milk'}")));
    assertEquals(List.of(), preview("{'password':'tea'}", "{'password':'milk'}"));
  }

  @Test
  void warnsBeforeItWritesADeletionMark() {
    String marked = OBJECT.formatted("Pod", ",'deletionTimestamp':'2026-01-01T00:00:00Z'", "{}");
    assertEquals(
        List.of(
            "Pod shop/a",
            "This state is marked for deletion. To keep the object, take an earlier one."),
        preview("", marked));
    assertEquals(List.of("Pod shop/a"), preview(marked, ""));
  }

  private static List<String> preview(String before, String after) {
    return ObjectPreview.of(new KeyChange(state(before), state(after)));
  }

  private static KeyValue state(String json) {
    ByteString key = ByteString.copyFromUtf8("key");
    return json.isEmpty()
        ? KeyChange.absent(key)
        : new KeyValue(key, 1, 1, 1, ByteString.copyFromUtf8(json.replace('\'', '"')), 0);
  }
}
